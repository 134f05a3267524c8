/** The parts that only some builds of a node have, each with its name in messages. Only the program can tell. */
export const BUILD_PARTS = {
  eras: "eras",

  "open-notes": "notes that anyone can read",
  "private-notes": "private notes",
} as const;

export type BuildPart = keyof typeof BUILD_PARTS;

export function isBuildPart(name: unknown): name is BuildPart {
  return typeof name === "string" && Object.hasOwn(BUILD_PARTS, name);
}
