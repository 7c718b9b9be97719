import type { LucideIcon } from 'lucide-react'
import type { ComponentProps } from 'react'

export interface ButtonProps extends ComponentProps<'button'> {
  icon?: LucideIcon
  variant?: 'primary' | 'danger' | 'ghost'
}

export function Button({ icon: Icon, variant, className, children, ...props }: ButtonProps) {
  return (
    <button type="button" className={['button', variant, className].filter(Boolean).join(' ')} {...props}>
      {Icon && <Icon />}
      {children}
    </button>
  )
}

export function IconButton({ label, ...props }: ButtonProps & { label: string }) {
  return <Button variant="ghost" className="icon" aria-label={label} title={label} {...props} />
}

interface SegmentedProps {
  label: string
  options: { value: string; label: string; icon?: LucideIcon }[]
  value: string
  onChange: (value: string) => void
}

// A row of buttons of which one is selected.
export function Segmented({ label, options, value: selected, onChange }: SegmentedProps) {
  return (
    <div className="segmented" role="group" aria-label={label}>
      {options.map(({ value, label, icon: Icon }) => (
        <button key={value} type="button" aria-pressed={value === selected} aria-label={Icon && label} title={Icon && label} onClick={() => onChange(value)}>
          {Icon ? <Icon /> : label}
        </button>
      ))}
    </div>
  )
}
