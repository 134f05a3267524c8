import { EVENT_SCHEMAS } from "../../lib/model/events/events.ts";
import { readPage } from "./marked-tables.ts";

const PAGE = "docs/reference/events.md";
const SCHEMAS = new Map(Object.entries(EVENT_SCHEMAS));

/**
 * Returns the page of events, with each row's fields filled in from its schemas. The rest of the page is written by
 * hand.
 */
export function eventsPage(): readonly [page: string, text: string] {
  const text = readPage(PAGE).replaceAll(/^\| (`[^|]+`) \|[^|\n]*\|(?=.+\|$)/gm, (_, types: string) => {
    const fields = types.split(", ").flatMap((type) => {
      const schema = SCHEMAS.get(type.slice(1, -1));
      if (!schema) throw new Error(`${PAGE} has a row for ${type}, which is no type of event`);
      return Object.keys(schema.entries);
    });
    return `| ${types} | ${[...new Set(fields)].map((field) => `\`${field}\``).join(", ")} |`;
  });
  return [PAGE, text];
}
