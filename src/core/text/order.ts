/** It is made at its first use, because Unicode's tables take megabytes. */
let collator: Intl.Collator | undefined;

/** Sorts names as people do: `node2` before `node10`. `localeCompare` with options would set up a collator for each pair. */
export function naturalOrder(left: string, right: string): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(left, right);
}
