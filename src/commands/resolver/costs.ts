/** What speaks against a reading. The one with the lowest sum is the likeliest. */
export const COSTS = {
  /** A word that fits the command, but did not call for it. */
  fittingWord: 1,
  /** An unknown word is taken for a new name. */
  newName: 3,
  /** The bot proposes a value that the line does not have. */
  proposal: 4,
  weakCue: 6,
  typo: 6,
  /** Words without quotes are taken for a reason or a note. */
  freeText: 9,
  /** `backups` and `stopped` rarely ask for a change. */
  inflectedVerb: 8,
  /** An unknown word is taken for something that should exist. */
  unknownName: 8,
  unusedWord: 10,
  /** A list is shown whole, although the line names one guest, node or person. */
  unfilteredName: 14,
  /** A word that means something else is taken for a name. */
  borrowedName: 13,
  missingValue: 12,
  /** An unused word that belongs to other commands. */
  foreignWord: 16,
  unusedValue: 22,
} as const;

/** A reading is clear if all others cost at least this much more. */
export const CLEAR_LEAD = 4;
/** Readings are offered if they cost at most this much more than the best. */
export const OFFER_MARGIN = 9;
/** A reading may cost this much for each word that it explains. */
export const ALLOWANCE_PER_WORD = 22;
