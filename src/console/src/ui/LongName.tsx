const UNBROKEN_MAX = 24 // characters

// A long name may wrap anywhere, so that it does not force a wide table into the stacked layout.
export function LongName({ name }: { name: string }) {
  return name.length > UNBROKEN_MAX ? <span style={{ overflowWrap: 'anywhere' }}>{name}</span> : name
}
