/** Slack cuts a card to these numbers of characters. What people must read whole has to stay within them. */

export const LONGEST_CARD_LINE = 600;
/** This counts all details together. */
export const LONGEST_CARD_DETAILS = 1500;
