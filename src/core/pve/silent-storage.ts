import { asCode, cardText } from '../text/card-text.ts';

/** Says why nothing can be done with a storage that hangs or is away, and what to try. */
export const describeSilentStorage = (node: string, storage: string) => ({
  why: `Storage ${storage} does not answer on ${node}`,
  next: cardText`check ${storage} and its server; on ${node}: ${asCode('pvesm status')}`,
});
