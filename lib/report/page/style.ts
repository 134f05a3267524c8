/** The style sheet of all pages. */
export const STYLE = `
:root { color-scheme: light dark; --ink: #1c2128; --dim: #57606a; --paper: #fff; --line: #d8dee4; --shade: #f3f5f7;
  --good: #1a7f37; --bad: #cf222e; --unsure: #8a5d00; --link: #0757ba }
@media screen and (prefers-color-scheme: dark) {
  :root { --ink: #e6edf3; --dim: #9aa5b1; --paper: #0f1318; --line: #30363d; --shade: #1a2028;
    --good: #4ac26b; --bad: #ff7b72; --unsure: #e3b341; --link: #79b8ff }
}
body { margin: 0; font: 15px/1.45 system-ui, sans-serif; color: var(--ink); background: var(--paper) }
main { max-width: 1400px; margin: auto; padding: 8px 16px 48px; overflow-wrap: anywhere }
.beside { display: grid; gap: 0 32px; grid-template-columns: repeat(auto-fit, minmax(min(100%, 520px), 1fr)) }
section { min-width: 0 }
h2 { margin: 28px 0 8px; padding-bottom: 4px; border-bottom: 1px solid var(--line); font-size: 19px }
h3, figcaption { margin: 12px 0 4px; font-size: 15px; font-weight: 600 }
figure { margin: 0; break-inside: avoid; overflow: hidden }
.passed, .healed, .done { color: var(--good) }
.failed, .error, .unhealed { color: var(--bad) }
.inconclusive, .interrupted, .cut.off, .skipped, .ineffective, .late { color: var(--unsure) }
.dim, th, dt { color: var(--dim) }
.scroll { overflow: auto; max-height: 80vh }
.scroll table { border-collapse: collapse; width: max-content; min-width: 100%; max-width: max(100%, 900px); overflow-wrap: normal; font-variant-numeric: tabular-nums }
.scroll th, .scroll td { padding: 4px 14px 4px 0; border-bottom: 1px solid var(--line); text-align: left; vertical-align: top }
.scroll td:first-child { white-space: nowrap }
dl { display: grid; grid-template-columns: minmax(6em, max-content) minmax(6em, 1fr); gap: 2px 16px; margin: 8px 0 }
dd { margin: 0 }
details { padding: 6px 0; border-bottom: 1px solid var(--line) }
summary, button { cursor: pointer }
a, .link { color: var(--link) }
.link { padding: 0; border: 0; background: none; font: inherit; text-decoration: underline; user-select: text }
label { display: inline-block; margin: 4px 16px 4px 0; max-width: 100% }
input, select, button { font: inherit; max-width: 100% }
.moment, .moment input { width: 100%; margin: 0 }
meter { margin-right: 8px }
pre, .log { margin: 8px 0; padding: 8px; background: var(--shade); font: 12px/1.5 ui-monospace, monospace; white-space: pre-wrap }
.log { position: relative; max-height: 420px; overflow: auto }
.log [aria-current] { outline: 2px solid var(--link) }
:focus-visible { outline: 2px solid var(--link); outline-offset: 2px }
main .u-select { background: #8884 }
main .u-legend { font-size: 13px; overflow-wrap: normal }
@media print {
  :root { color-scheme: light }
  .interactive { display: none }
  .scroll { max-height: none; overflow: visible }
  .scroll table { width: 100% }
  .uplot, .u-wrap, .u-wrap canvas { max-width: 100% }
}
`;
