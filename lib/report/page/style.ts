const BASE = `
:root { color-scheme: light dark; --ink: #171b22; --dim: #5b6472; --paper: #f6f7f9; --card: #fff; --line: #e2e5ea;
  --shade: #f1f3f6; --good: #15793f; --bad: #cf2231; --unsure: #8a5d00; --link: #2457d6; --up: #bfe5cf }
@media screen and (prefers-color-scheme: dark) {
  :root { --ink: #e8ecf2; --dim: #98a2b0; --paper: #0f1318; --card: #171c23; --line: #2a313b; --shade: #1f252e;
    --good: #4ec97f; --bad: #ff7b7b; --unsure: #e8b64a; --link: #8ab0ff; --up: #22493a }
}
* { box-sizing: border-box }
[hidden] { display: none !important }
html { scroll-padding-top: 60px }
body { margin: 0; font: 14px/1.45 Inter, system-ui, sans-serif; color: var(--ink); background: var(--paper) }
main, nav > div { max-width: 1400px; margin: auto; padding: 0 clamp(12px, 2.2vw, 28px) }
main { display: grid; grid-template-columns: minmax(0, 1fr); gap: 14px; padding-block: 18px 48px; overflow-wrap: anywhere }
h1 { margin: 0; font-size: 24px; line-height: 1.3; letter-spacing: -.02em }
h2 { margin: 0 0 10px; font-size: 16px; font-weight: 600 }
h3, figcaption { margin: 12px 0 4px; font-size: 14px; font-weight: 600 }
p, ul { margin: 6px 0 }
ul { padding-left: 18px }
li { margin: 3px 0 }
li::marker { color: var(--dim) }
.passed, .healed, .done { color: var(--good) }
.failed, .error, .unhealed, .culprit { color: var(--bad) }
.inconclusive, .interrupted, .cut.off, .skipped, .ineffective, .late { color: var(--unsure) }
.running { color: var(--link) }
.dim, th, dt, .cancelled, .unjudged { color: var(--dim) }
.whole { white-space: nowrap }
.scroll { overflow: auto; max-height: 80vh }
.scroll table { border-collapse: collapse; width: max-content; min-width: 100%; max-width: max(100%, 900px);
  overflow-wrap: normal; font-variant-numeric: tabular-nums }
.scroll th, .scroll td { padding: 6px 16px 6px 0; text-align: left; vertical-align: baseline }
.scroll th { font-size: 12px; font-weight: 500 }
.scroll td { border-top: 1px solid var(--line) }
.scroll td:first-child { white-space: nowrap }
dl { display: grid; grid-template-columns: fit-content(60%) minmax(0, 1fr); gap: 3px 16px; margin: 8px 0 }
dd { margin: 0 }
summary, button { cursor: pointer }
a { color: var(--link) }
.link { text-decoration: none; white-space: nowrap }
.link:hover, li .link, p .link { text-decoration: underline; text-decoration-color: #8886; text-underline-offset: 2px }
label { display: inline-block; margin: 4px 16px 4px 0; max-width: 100%; color: var(--dim) }
input, select, button { font: inherit; max-width: 100% }
input[type=search], select, section > button { padding: 4px 10px; border: 1px solid var(--line); border-radius: 6px;
  color: var(--ink); background: var(--card) }
code, pre, .log { font: 12px/1.55 ui-monospace, monospace }
pre, .log { margin: 8px 0; padding: 8px 10px; border-radius: 6px; background: var(--shade); white-space: pre-wrap }
.log { position: relative; max-height: 420px; overflow: auto }
.log [aria-current] { outline: 2px solid var(--link); border-radius: 2px }
:focus-visible { outline: 2px solid var(--link); outline-offset: 2px }
`;

const DASHBOARD = `
nav { position: sticky; top: 0; height: 45px; z-index: 200; border-bottom: 1px solid var(--line); background: var(--card) }
nav > div { display: flex; gap: 22px; align-items: center; height: 44px; overflow-x: auto; white-space: nowrap }
nav a { color: var(--dim); font-size: 13px; text-decoration: none }
nav a:hover, nav .brand { color: var(--ink) }
nav .brand { margin-right: auto; font-size: 15px; font-weight: 700; letter-spacing: -.02em }
.card { min-width: 0; padding: 16px 18px; border: 1px solid var(--line); border-radius: 10px; background: var(--card) }
.beside { display: grid; gap: 14px; grid-template-columns: repeat(auto-fit, minmax(min(100%, 480px), 1fr)) }
.state { padding: 1px 8px; border-radius: 99px; font-size: 12px; font-weight: 600; white-space: nowrap;
  background: color-mix(in srgb, currentColor 12%, transparent) }
h1 .state { display: inline-block; margin-right: 4px; padding: 4px 12px; border-radius: 7px; font-size: 16px;
  font-weight: 700; letter-spacing: 0; vertical-align: 2px; background: currentColor; -webkit-text-fill-color: var(--card) }
header { min-width: 0 }
.sentence { margin: 8px 0 0; font-size: 17px; line-height: 1.4 }
p.sentence { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; overflow: hidden }
progress { display: block; width: 100%; height: 18px; accent-color: var(--link) }
.description { display: flex; gap: 8px 36px; margin: 14px 0 0; font-size: 13px }
.description div { min-width: 0 }
.description dt { font-size: 11px; font-weight: 600; letter-spacing: .05em; text-transform: uppercase }
.description dt + dd { font-weight: 600 }
.description dd, .tile > *, .name, .mark div { overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
.tiles { display: grid; gap: 14px; grid-template-columns: repeat(auto-fit, minmax(140px, 1fr)) }
.tile { padding: 10px 14px; font-size: 12px }
.tile strong { display: block; font-size: 24px; line-height: 1.3; font-weight: 650; letter-spacing: -.02em }
.card.broken { border-color: var(--bad) }
.tile.broken { background: color-mix(in srgb, var(--bad) 6%, var(--card)) }
.tile.broken strong { color: var(--bad) }
.gauge { display: inline-flex; width: 32px; height: 5px; margin-right: 7px; border-radius: 3px; overflow: hidden;
  vertical-align: 2px; background: var(--line) }
.gauge span { background: currentColor }
.explanation { display: grid; gap: 14px; grid-template-columns: minmax(0, 1fr) 340px }
.explanation > section { padding: 14px 8px 12px 14px }
aside { display: flex; flex-direction: column; gap: 12px; contain: size; min-height: 300px; font-size: 13px }
aside h2 { margin-bottom: 6px; font-size: 14px }
.causes { flex: 1; min-height: 45%; overflow: auto }
.judged { overflow: auto }
.causes + .judged { flex: none; max-height: 45%; padding-top: 12px; border-top: 1px solid var(--line) }
.marks { display: grid; gap: 7px; grid-template-columns: minmax(0, 1fr) }
.mark div { margin-left: 1.25em; font-size: 12px; font-weight: 400 }
.causes + .judged .mark div { display: none }
.causes + .judged .marks { display: flex; flex-wrap: wrap; gap: 1px 12px; font-size: 12px }
.mark::before { display: inline-block; width: 1.25em; font-weight: 700; content: "?" }
.mark.passed { color: inherit }
.mark.passed::before { color: var(--good); content: "✓" }
.mark.failed::before { content: "✕" }
.mark.unjudged::before { content: "–" }
.mark:not(.passed, .unjudged) { font-weight: 600 }
.remark { margin: 2px 0 6px; font-size: 12px; color: var(--unsure) }
.cause { display: flex; gap: 10px; margin: 8px 0 }
.cause strong { flex: none; min-width: 1.4em; font-size: 18px; line-height: 1.1; text-align: right }
.cause div { flex: 1 }
.cause i { display: block; height: 5px; margin-top: 4px; border-radius: 3px; background: #e5484d }
.cause + ul { padding: 2px 0 0; list-style: none; font-size: 12px; color: var(--dim) }
.expectation { padding: 8px 0; border-top: 1px solid var(--line) }
.expectation summary { display: grid; gap: 2px 12px; grid-template-columns: 104px 180px minmax(0, 1fr) 12px }
.expectation summary::after { color: var(--dim); content: "+" }
.expectation[open] summary::after { content: "−" }
.margin { font-size: 13px }
[data-run] > h2::before, [data-run] > h1::before { display: inline-block; width: 1.5em; margin-right: 8px;
  border-radius: 6px; text-align: center; color: #fff; background: #4c7cf3; content: "A" }
[data-run=B] > h2::before, [data-run=B] > h1::before { background: #e8833a; content: "B" }
[data-run] > h1::before { font-size: 19px; line-height: 1.5; vertical-align: 1px }
[data-run] .sentence { font-size: 14px }
[data-run] .description { display: block; margin-top: 8px }
[data-run] .description div { display: flex; gap: 8px; align-items: baseline }
[data-run] .description dt { flex: none; width: 84px }
[data-run] .description dt + dd { flex: none; max-width: 60% }
[data-run] .expectation summary { grid-template-columns: 104px minmax(0, 1fr) 12px }
[data-run] .expectation summary > div { grid-area: 2 / 1 / 3 / 4 }
@media (max-width: 899px) {
  .explanation { grid-template-columns: minmax(0, 1fr) }
  aside { contain: none; min-height: 0 }
  .causes, .causes + .judged { flex: none; max-height: none }
  .card:not(.tile) { padding-inline: 12px }
  p.sentence { -webkit-line-clamp: 8 }
  .description { display: grid; gap: 10px 16px; grid-template-columns: 1fr 1fr }
  .description dd { white-space: normal }
  .expectation summary { grid-template-columns: 104px minmax(0, 1fr) 12px }
  .expectation summary > div { grid-area: 2 / 1 / 3 / 4 }
}
`;

const CHARTS = `
figure { min-width: 0; margin: 0; break-inside: avoid }
.board > figure + figure, .lanes + figure { margin-top: 16px }
.heading { display: flex; flex-wrap: wrap; gap: 0 16px; justify-content: space-between; align-items: baseline; margin-bottom: 6px }
.heading figcaption { margin: 0 }
main .uplot { font-family: inherit }
main .u-select { background: #8884 }
main .u-legend { margin: 0; font-size: 12px; text-align: left; color: var(--dim); overflow-wrap: normal }
main .u-inline .u-series { margin: 0 }
main .u-legend th { padding: 0 12px 0 0; font-weight: 400 }
main .u-legend .u-marker { width: 8px; height: 8px; border-radius: 50% }
.moment, .moment input { width: 100%; margin: 0; accent-color: var(--link) }
.limit, .now, .tip { position: absolute; pointer-events: none }
.limit { left: 0; right: 0; border-top: 1.5px dashed }
.limit:not(.failed) { color: var(--dim) }
.limit span { position: absolute; right: 0; top: -10px; padding: 0 7px; border: 1px solid; border-radius: 5px;
  font-size: 11px; font-weight: 600; line-height: 17px; white-space: nowrap; background: var(--card) }
.limit.middle span { right: 32% }
.limit.left span { right: auto; left: 8px }
.marked .now { top: 0; bottom: 0; left: var(--now); border-left: 1px solid var(--link); opacity: .7 }
.tip { top: 0; z-index: 150; padding: 6px 10px; border: 1px solid var(--line); border-radius: 6px; font-size: 12px;
  white-space: nowrap; background: var(--card); box-shadow: 0 4px 14px #0002 }
.lane { display: flex; height: 19px; margin-right: var(--margin); font-size: 11px; line-height: 19px }
.name { flex: none; width: var(--gutter); padding-right: 6px; text-align: right; color: var(--dim) }
.name .link:not(.failed) { color: inherit }
.name .failed { color: var(--bad); font-weight: 600 }
.track { position: relative; flex: 1 }
.bar { position: absolute; top: 4px; bottom: 4px; min-width: 2px; border-radius: 2px }
.bar.step { top: 1px; bottom: 1px; overflow: hidden; border-left: 2px solid; line-height: 17px; text-indent: 4px;
  text-overflow: ellipsis; white-space: nowrap; background: color-mix(in srgb, currentColor 14%, var(--card)) }
.bar.program { top: -3px; overflow: hidden; border-left: 2px solid hsl(var(--hue) 60% 55%); line-height: 18px;
  text-indent: 4px; text-overflow: ellipsis; white-space: nowrap; background: hsl(var(--hue) 60% 55% / 18%) }
.bar.step.passed { color: var(--link) }
.bar.step.failed { z-index: 1; font-weight: 600 }
.fault { position: absolute; top: 1px; bottom: 0; padding: 0 5px; overflow: hidden; border: 0; border-left: 2px solid #f59e0b;
  border-radius: 0 4px 4px 0; line-height: 18px; text-overflow: ellipsis; white-space: nowrap; color: var(--unsure);
  background: color-mix(in srgb, #f59e0b 22%, var(--card)) }
.is-up { background: var(--up) }
.is-starting { background: var(--line) }
.is-behind { background: #f0b13c }
.is-ended { background: #e5484d }
.is-paused { background: #8f6be8 }
.is-silent { background: #c4579b }
.is-clock { background: #1b9aaa }
.key { display: flex; flex-wrap: wrap; gap: 0 14px; margin: 4px var(--margin) 0 var(--gutter); font-size: 11px; color: var(--dim) }
.key i { display: inline-block; width: 9px; height: 9px; margin-right: 5px; border-radius: 2px }
.key .selected i { width: 2px; background: var(--link) }
.board:not(.marked) .selected { display: none }
.key .rest { margin-left: auto }
`;

const LISTS = `
.filters { display: flex; flex-wrap: wrap; gap: 6px 24px; align-items: center; margin-bottom: 10px }
.filters fieldset { display: flex; flex-wrap: wrap; gap: 4px; align-items: center; min-width: 0; margin: 0; padding: 0; border: 0 }
.filters legend { float: left; margin-right: 4px; padding: 0; font-size: 12px; color: var(--dim) }
.filters label { position: relative; margin: 0; padding: 2px 10px; border: 1px solid var(--line); border-radius: 99px;
  font-size: 13px; color: var(--ink); cursor: pointer }
.filters label:has(:checked) { border-color: var(--link); background: color-mix(in srgb, var(--link) 12%, transparent) }
.filters label:has(:focus-visible) { outline: 2px solid var(--link); outline-offset: 2px }
.filters [type=radio] { position: absolute; inset: 0; width: 100%; height: 100%; margin: 0; opacity: 0; cursor: inherit }
.filters [type=search] { margin-left: auto }
.entry { padding: 7px 0; border-top: 1px solid var(--line) }
.entry summary { display: grid; gap: 12px; grid-template-columns: minmax(92px, auto) minmax(0, 1fr) auto 12px;
  font-variant-numeric: tabular-nums }
.entry summary::after { color: var(--dim); content: "+" }
.entry[open] summary::after { content: "−" }
.entry b { font-weight: 600 }
.entry b ~ .dim { margin-left: 8px; font-size: 13px }
.entry .gauge { width: 72px; margin: 0 0 0 10px }
.entry > div { margin: 0 24px 0 104px }
.entry .glance { display: block; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; font-size: 13px }
.entry[open] .glance { display: none }
.entry p a { margin-right: 6px; color: var(--link) }
.entry pre { margin: 4px 0; padding-block: 5px }
@media (max-width: 639px) {
  .entry > div { margin: 0 }
  .entry .gauge { display: none }
}
`;

const PRINT = `
@media print {
  :root { color-scheme: light; --paper: #fff; print-color-adjust: exact }
  main { display: block }
  main > * { margin-bottom: 14px }
  p.sentence { display: block }
  .interactive { display: none }
  .scroll { max-height: none; overflow: visible }
  .scroll table { width: 100% }
  .uplot, .u-wrap, .u-wrap canvas { max-width: 100% }
}
`;

/** The style sheet of all pages. */
export const STYLE = BASE + DASHBOARD + CHARTS + LISTS + PRINT;
