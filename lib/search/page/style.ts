/** The extra CSS of a search's page. On wide screens, the second card is placed beside the first and the third. */
export const SEARCH_STYLE = `
.tiles:empty, .filters:not(:has(fieldset)) { display: none }
@media (min-width: 1000px) {
  main { grid-template-columns: minmax(0, 1fr) 370px; grid-template-rows: auto auto 1fr }
  main > * { grid-column: 1 / -1 }
  #part-0, #part-2 { grid-column: 1 }
  #part-1 { grid-area: 2 / 2 / 4 / 3 }
}
#part-1 { font-size: 13px }
#part-1 h2:not(:first-child) { margin-top: 14px; padding-top: 12px; border-top: 1px solid var(--line) }
.next code { white-space: nowrap }
.card b { font-weight: 600 }
.next { margin: 0; padding-left: 20px }
.next li, .gap { margin: 0 0 7px }
.next pre { margin: 4px 0; padding: 5px 8px; font-size: 11px; user-select: all }
.gap div { overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
.private { color: light-dark(#7a3fd1, #c9a7ff) }
.notice { margin: 0 0 10px; padding: 6px 10px; border-radius: 6px; font-size: 13px;
  background: color-mix(in srgb, currentColor 12%, transparent) }
.badge { display: inline-block; min-width: 20px; height: 20px; border-radius: 10px; font-size: 12px; font-weight: 700;
  line-height: 20px; text-align: center; color: var(--card); background: var(--bad) }
.entry { padding: 9px 0 }
.entry:last-of-type { padding-bottom: 0 }
.entry summary { grid-template-columns: auto minmax(0, 1fr) auto 12px; gap: 10px }
.entry > div { margin: 0 0 0 30px; font-size: 13px }
.entry ol { margin: 0; padding-left: 20px }
.entry dd pre { margin: 0 }
.facts { display: flex; flex-wrap: wrap; gap: 2px 6px; margin: 3px 0; align-items: baseline; font-size: 12px; color: var(--dim) }
.steps { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; overflow: hidden; font-size: 13px }
.steps span:first-child:not(:only-child) { display: inline-block; max-width: 10.2em; overflow: hidden; white-space: nowrap; text-overflow: ellipsis; vertical-align: bottom }
.steps span + span::before { color: var(--dim); content: " → " }
.entry[open] .steps { display: none }
.course { --gutter: 152px; --margin: 12px }
.course .lane { height: 19px; font-size: 12px }
.course .name { padding-right: 14px }
.course .name b { color: var(--ink) }
.course .track { min-width: 0; border-bottom: 1px solid var(--line) }
.course i { position: absolute; bottom: 0; width: .5%; min-width: 2px; background: currentColor }
.first { position: absolute; translate: -50%; scale: .85; line-height: 20px }
.course .curve { height: 54px; margin-top: 6px }
.curve svg { height: 100% }
.curve path { fill: none; stroke: var(--link); stroke-width: 2; vector-effect: non-scaling-stroke }
.curve .area { fill: var(--link); stroke: none; opacity: .12 }
.course .axis { border: 0; font-size: 11px; color: var(--dim) }
.axis span { position: absolute; translate: -50%; white-space: nowrap }
.grid { overflow-x: auto }
.grid table { border-spacing: 2px; font-size: 11px; overflow-wrap: normal; font-variant-numeric: tabular-nums }
.grid th { padding: 0 3px; font-weight: 500 }
.grid [scope=col] { vertical-align: bottom }
.grid [scope=row] { text-align: right; white-space: nowrap }
.grid td { width: 64px; min-width: 32px; height: 20px; border-radius: 3px; text-align: center }
.grid td[style] { color: var(--ink); background: color-mix(in srgb, var(--tone, var(--good)) var(--depth), var(--card)) }
.grid .failed { --tone: var(--bad) }
.grid .never { border: 1px dashed var(--line) }
.card .scroll table { width: 100% }
.card .scroll th { white-space: nowrap }
.scroll td div { font-size: 13px }
`;
