import { Search } from 'lucide-react'
import { useEffect, useEffectEvent, useId, useState, type ChangeEvent } from 'react'

interface InputProps {
  label: string
  value: string
  onChange: (value: string) => void
}

interface FieldProps extends InputProps {
  type?: 'text' | 'number' | 'password' | 'textarea'
  options?: (string | [value: string, label: string])[] // makes the field a select
  suggestions?: string[]
  hint?: string | undefined
  placeholder?: string
  autoComplete?: string
  required?: boolean
  inline?: boolean // puts the label beside the input, for toolbars
}

export function Field({ label, onChange, type = 'text', options, suggestions, hint, inline, ...attributes }: FieldProps) {
  const id = useId()
  const props = {
    id,
    className: 'input',
    autoComplete: 'off',
    autoCapitalize: 'off',
    spellCheck: false,
    'aria-describedby': hint && `${id}-hint`,
    onChange: (event: ChangeEvent<{ value: string }>) => onChange(event.currentTarget.value),
    ...attributes,
  }
  const items = (options ?? suggestions)?.map((option) => {
    const [value, text] = typeof option === 'string' ? [option, option] : option
    return (
      <option key={value} value={value}>
        {text}
      </option>
    )
  })
  const input = type === 'textarea' ? <textarea rows={4} {...props} /> : <input type={type} list={suggestions && `${id}-list`} {...props} />
  return (
    <div className={inline ? 'field inline' : 'field'}>
      <label htmlFor={id}>{label}</label>
      {options ? <select {...props}>{items}</select> : input}
      {suggestions && <datalist id={`${id}-list`}>{items}</datalist>}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

export function Checkbox({ label, checked, onChange }: { label: string; checked: boolean; onChange: (checked: boolean) => void }) {
  return (
    <label className="checkbox">
      <input type="checkbox" checked={checked} onChange={(event) => onChange(event.target.checked)} />
      {label}
    </label>
  )
}

const DEBOUNCE_MS = 400

// Reports the text when the user stops typing. A change of `value` from elsewhere discards pending input.
function useDebounced({ value, onChange }: InputProps) {
  const [pending, setPending] = useState<{ text: string; replaces: string }>()
  const text = pending?.replaces === value ? pending.text : undefined
  const report = useEffectEvent(onChange)
  useEffect(() => {
    if (text === undefined) return
    const timer = window.setTimeout(() => {
      report(text)
      setPending(undefined)
    }, DEBOUNCE_MS)
    return () => window.clearTimeout(timer)
  }, [text])
  return { value: text ?? value, onChange: (typed: string) => setPending({ text: typed, replaces: value }) }
}

export function FilterField(props: FieldProps) {
  return <Field inline {...props} {...useDebounced(props)} />
}

export function SearchBox(props: InputProps) {
  const { label } = props
  const { value, onChange } = useDebounced(props)
  return (
    <div className="search">
      <Search />
      <input className="input" type="search" aria-label={label} placeholder={label} spellCheck={false} value={value} onChange={(event) => onChange(event.target.value)} />
    </div>
  )
}
