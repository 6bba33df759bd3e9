let collator: Intl.Collator | undefined;

/** For sorting names: `node2` before `node10`. `localeCompare` with options would set up a collator for each pair. */
export function naturalOrder(one: string, other: string): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(one, other);
}
