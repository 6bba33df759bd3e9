/** The successor of `operate` is `operate-gen2`. A bare number would not do: `operate-2` may be another bot's token. */
export const TOKEN_GENERATION_MARK = '-gen';

const GENERATION = new RegExp(`${TOKEN_GENERATION_MARK}\\d+$`);

/** The name or id that a token shares with its successors. */
export const tokenSeriesOf = (tokenId: string): string => tokenId.replace(GENERATION, '');

/** A task keeps the id of the token that started it, also after that token was replaced. */
export const isSameTokenSeries = (one: string, other: string | undefined): boolean =>
  other !== undefined && tokenSeriesOf(one) === tokenSeriesOf(other);

/** A set-up calls its reading token `watch`, and adds a number if that name is taken. */
export const hasReadingTokenName = (tokenId: string): boolean => /!watch(-\d+)?$/.test(tokenSeriesOf(tokenId));
