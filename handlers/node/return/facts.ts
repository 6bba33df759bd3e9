import type { CardText, Fact } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { codeBlock } from '../../../src/core/text/folded.ts';
import { guestPart } from '../../../src/core/text/parts.ts';
import { nameGuests } from '../../../src/core/text/say-once.ts';
import { HIDDEN_GUESTS_LABEL } from '../maintenance/guests.ts';

/**
 * What a return finds out about its guests. Cards make their rows from the fields below, and put the sentences into
 * Details. A fact without these fields, as earlier releases stored them, stands on the card as it is.
 */

export type NamedGuest = Pick<Guest, 'vmid' | 'type' | 'name'>;

export interface ReturnFact extends Fact {
  readonly stay?: Stay;
  /** The container moves, and is offline for so many seconds. */
  readonly downtime?: { readonly vmid: number; readonly seconds: number };
  readonly oldDisks?: OldDisksOfGuest;
  /** What root types on that node. The sentence says what for. */
  readonly rootLine?: { readonly guest: NamedGuest; readonly node: string; readonly line: string };
}

/** The guest belongs on the node, and does not go there. */
export interface Stay {
  readonly guest: NamedGuest;
  readonly on: string;
  /** A short sentence without figures, which holds for several guests too. */
  readonly cause: string;
  readonly isDown: boolean;
  /** It has never run on its restored disks, so its old ones are the next step. */
  readonly goesBack?: true;
  /** HA has moved it to a node that lacks its disks, so its recovery is the next step. */
  readonly isStranded?: true;
}

export interface OldDisksOfGuest {
  readonly guest: NamedGuest;
  readonly holds: 'only-copy' | 'maybe-only-copy' | 'changes' | 'nothing-more';
  /** `from:NODE:live` reads them until the guest has moved home. */
  readonly hasReadableFiles: boolean;
  /** The id of the alert that lists them. */
  readonly alert?: string | undefined;
}

export const namedGuest = ({ vmid, type, name }: NamedGuest): NamedGuest => ({ vmid, type, name });

/** This observation stands on the plan and on its result. */
export const standing = (label: string, value: string): ReturnFact => ({
  label,
  value,
  stands: 'in-summary',
  isInResult: true,
});

export const HIDDEN_GUESTS_STAY = standing(HIDDEN_GUESTS_LABEL, 'are not returned. Ask somebody who sees all guests');

/** `why` is the whole reason, with the ways on. */
export const staying = (
  guest: Guest,
  cause: string,
  why: string,
  more: Pick<Stay, 'goesBack' | 'isStranded'> = {},
): ReturnFact => ({
  ...standing(nameGuests([guest]), why),
  stay: { guest: namedGuest(guest), on: guest.node, cause, isDown: guest.status === 'stopped', ...more },
});

export const withRootLine = (fact: ReturnFact, guest: NamedGuest, node: string, line: string): ReturnFact => ({
  ...fact,
  rootLine: { guest: namedGuest(guest), node, line },
});

export const lacksRoom = (node: string): string => `${node} has too little space.`;

export const describeFact = ({ label, value }: Fact): string => `${label}: ${value}`;

export const rootBlocksOf = (facts: readonly ReturnFact[]): CardText[] =>
  facts
    .flatMap(({ rootLine }) => rootLine ?? [])
    .map(({ guest, node, line }) => codeBlock([guestPart(guest, `# For ${guest.vmid}, as root on ${node}:`)], line));
