/** Parsed JSON can take twenty times the memory of its text, and code that walks it needs a stack as deep as it is. */

const MAX_LEVELS = 100;
/** A list of 100,000 backups has about half as many. */
const MAX_VALUES = 5_000_000;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** Looks at the text before it is parsed. The result follows a subject, such as "the answer". */
export function whyJsonIsTooBig(text: string): string | undefined {
  let levels = 0;
  let values = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (isInString) at += code === BACKSLASH ? 1 : 0;
    else if (code === COMMA) values += 1;
    else if (code === CLOSE_LIST || code === CLOSE_OBJECT) levels -= 1;
    else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      levels += 1;
      values += 1;
      if (levels > MAX_LEVELS) return `is nested deeper than the limit of ${MAX_LEVELS} levels`;
    }
  }
  return values > MAX_VALUES ? `has more than the limit of ${MAX_VALUES.toLocaleString('en')} values` : undefined;
}
