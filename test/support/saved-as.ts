/** Functions that encode a text as editors, shells and spreadsheets save it, keyed by the name of the encoding. */
export const SAVED_AS: Readonly<Record<string, (text: string) => Uint8Array>> = {
  "UTF-8 with a byte-order mark": (text) => Buffer.from(`\ufeff${text}`),
  "UTF-16LE with a byte-order mark": (text) => Buffer.from(`\ufeff${text}`, "utf16le"),
  "UTF-16BE with a byte-order mark": (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
  "UTF-16LE": (text) => Buffer.from(text, "utf16le"),
  "UTF-16BE": (text) => Buffer.from(text, "utf16le").swap16(),
  "Windows line ends": (text) => Buffer.from(text.replaceAll("\n", "\r\n")),
  "line ends of old Macintoshes": (text) => Buffer.from(text.replaceAll("\n", "\r")),
};

/** Encodes a text as Western Windows did before UTF-8. Of the letters beyond ASCII, supports only those of Latin-1. */
export function asWindows1252(text: string): Uint8Array {
  return Buffer.from(text, "latin1");
}
