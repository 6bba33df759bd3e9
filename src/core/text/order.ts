let collator: Intl.Collator | undefined;

/** Most names of hosts. These characters have the same order in ASCII as in Unicode's tables, which take megabytes. */
const PLAIN = /^(?!.*\d{16})[-.0-9a-z]*$/;

/** For sorting names: `node2` before `node10`. `localeCompare` with options would set up a collator for each pair. */
export function naturalOrder(one: string, other: string): number {
  if (!collator && PLAIN.test(one) && PLAIN.test(other)) return plainOrder(one, other);
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(one, other);
}

export function plainOrder(one: string, other: string): number {
  let here = 0;
  let there = 0;
  while (here < one.length && there < other.length) {
    const end = afterDigits(one, here);
    const otherEnd = afterDigits(other, there);
    const numbers = end > here && otherEnd > there;
    const ahead = numbers
      ? Number(one.slice(here, end)) - Number(other.slice(there, otherEnd))
      : one.charCodeAt(here) - other.charCodeAt(there);
    if (ahead !== 0) return Math.sign(ahead);
    here = numbers ? end : here + 1;
    there = numbers ? otherEnd : there + 1;
  }
  return Math.sign(one.length - here - (other.length - there));
}

function afterDigits(text: string, from: number): number {
  let at = from;
  while (at < text.length && text.charCodeAt(at) >= 0x30 && text.charCodeAt(at) <= 0x39) at++;
  return at;
}
