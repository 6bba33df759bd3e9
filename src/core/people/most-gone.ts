/**
 * Whether so many people, or their keys, are gone at once that the chat or GitHub is more likely to be wrong. Contracts
 * end on the same day, so several alone are no sign. `present` counts those who were found in the same round.
 */
export const areMostGone = (gone: number, present: number): boolean => gone > 1 && gone > present;
