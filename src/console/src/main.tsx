// Component styles override the base styles, so these imports come first.
import './ui/tokens.css'
import './ui/base.css'
import './ui/controls.css'
import './ui/layout.css'
import './ui/table.css'

import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'

import { App } from './app/App'
import { finishLogin } from './app/sso'
import { followTheme } from './ui/theme'

followTheme()

void finishLogin().then((loginError) =>
  createRoot(document.getElementById('root') as HTMLElement).render(
    <StrictMode>
      <App loginError={loginError} />
    </StrictMode>,
  ),
)
