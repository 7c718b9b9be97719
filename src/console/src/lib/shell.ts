// Builds the esctl commands that the console displays.
function quote(text: string): string {
  return /^[A-Za-z0-9_@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}

// Orders a name and its options so that a name with a leading hyphen is not parsed as an option.
export function named(name: string, ...options: string[]): string[] {
  return name.startsWith('-') ? [...options, '--', name] : [name, ...options]
}

export function esctl(bootstrap: string, args: string[]): string {
  return ['esctl', ...(bootstrap ? ['-b', bootstrap] : []), ...args].map(quote).join(' ')
}
