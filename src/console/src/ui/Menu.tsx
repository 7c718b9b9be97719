import { Ellipsis } from 'lucide-react'
import { useId, useRef, type MouseEvent } from 'react'

import { Button, type ButtonProps } from './Button'

// A button with a native popover, which closes on Escape, on a click outside, and when one of its Button children is clicked.
// Without a label, it is the "More actions" button.
export function Menu({ label, children, ...button }: ButtonProps & { label?: string }) {
  const id = useId()
  const popover = useRef<HTMLDivElement>(null)
  const position = (event: MouseEvent) => {
    const { bottom, right } = event.currentTarget.getBoundingClientRect()
    popover.current?.style.setProperty('top', `${bottom + window.scrollY}px`)
    popover.current?.style.setProperty('--right', `${right + window.scrollX}px`)
  }
  const closeAfterChoice = (event: MouseEvent) => {
    if ((event.target as Element).closest('.menu > button')) popover.current?.hidePopover()
  }
  const appearance = label ? {} : { icon: Ellipsis, className: 'icon', title: 'More actions' }
  return (
    <>
      <Button popoverTarget={id} aria-label={label ?? appearance.title} onClick={position} {...appearance} {...button}>
        {label && <span>{label}</span>}
      </Button>
      <div id={id} ref={popover} className="menu" popover="auto" onClick={closeAfterChoice}>
        {children}
      </div>
    </>
  )
}
