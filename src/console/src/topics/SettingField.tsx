import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import type { Setting } from './api'
import { displayValue, parseValue } from './settings'
import './settings.css'

const PRESETS: Record<string, string[]> = {
  'retention.ms': ['1 day', '30 days'],
  'retention.bytes': ['1 GiB', '50 GiB'],
  'dedup.window.ms': ['1 hour', '1 day'],
}

interface Props {
  setting: Setting
  label: string
  text: string // empty for the default
  onChange: (text: string) => void
}

// The editor for one setting of a new or an existing topic. It shows how it has understood a duration or size.
export function SettingField({ setting, label, text, onChange }: Props) {
  const { value, error } = parseValue(setting, text)
  const placeholder = setting.default === null ? 'Default' : `Default (${displayValue(setting, setting.default)})`
  const choices = setting.type === 'boolean' ? ['true', 'false'] : setting.choices
  if (choices.length > 0) {
    const all = new Set(text ? [...choices, text] : choices) // a client may have stored "delete,compact"
    return <Field label={label} value={text} onChange={onChange} options={[['', placeholder], ...all]} />
  }
  const presets = new Set([...(PRESETS[setting.name] ?? []), ...Object.values(setting.special_values)])
  const meaning = value && displayValue(setting, value) !== value ? `${displayValue(setting, value)} (${value})` : undefined
  return (
    <div className="setting-field">
      <Field label={label} value={text} onChange={onChange} placeholder={placeholder} hint={error ?? meaning} aria-invalid={Boolean(error)} />
      <div className="row">
        {[...presets].map((preset) => (
          <Button key={preset} aria-pressed={text === preset} onClick={() => onChange(preset)}>
            {preset}
          </Button>
        ))}
      </div>
    </div>
  )
}
