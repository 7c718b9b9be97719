import { setParameters, useRoute } from '../lib/route'

// Returns the props of a Checkbox that filters a list and is stored in the URL.
export function useFlag(name: string) {
  return {
    checked: useRoute().parameters.get(name) === 'true',
    onChange: (checked: boolean) => setParameters({ [name]: checked ? 'true' : '', offset: undefined }),
  }
}
