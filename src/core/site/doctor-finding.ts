import type { Severity } from '../alerts/severity.ts';
import type { CardText, CommandOffer } from '../chat/card.ts';
import type { Platform } from '../chat/platforms.ts';
import { type Failure, isLastingRefusal, plainFailure } from '../failure.ts';
import { cardTextAsString } from '../text/card-text.ts';

/** One line of `bascule doctor`. */
export interface DoctorFinding {
  /** What was checked, as briefly as possible: `node ovh1: node program`. */
  readonly about: string;
  /** `warning` means that it works, but not as it should. `unknown` means that it could not be checked. */
  readonly state: 'ok' | 'warning' | 'wrong' | 'unknown' | 'off';
  /** With the state `off`: the commands that an admin can turn on. */
  readonly commands?: readonly string[];
  readonly says: string;
  /** It says what to do. With the state `ok`, that is optional, such as an update. */
  readonly remedy?: CardText;
  /** The other side did not answer, so this says nothing about the setup. */
  readonly isOutage?: boolean;
  /** The bot works today, but would lack this when a node fails. */
  readonly isOutageGap?: boolean;
  /** No message can be posted with this token, or in this channel. */
  readonly blocksPosts?: boolean;
  /** The running bot posts the finding as this alert. */
  readonly alert?: FindingAlert;
}

/** For a terminal or a log. */
export const withRemedy = ({ says, remedy = 'run bascule doctor' }: DoctorFinding): string =>
  `${says}. Next: ${cardTextAsString(remedy)}`;

/** Makes the finding about a token or a channel that a chat platform did not confirm. */
export function failedChatFinding(about: string, failure: Failure): DoctorFinding {
  const cause = isLastingRefusal(failure) ? { blocksPosts: true } : { isOutage: true };
  return { about, state: 'wrong', says: plainFailure(failure).why, remedy: failure.next, ...cause };
}

export interface FindingAlert {
  /** It names the cause. */
  readonly title: string;
  /** The title once it is resolved. */
  readonly over: string;
  readonly severity: Severity;
  /** By default it is an alert of the first cluster that has a channel. */
  readonly cluster?: string;
  /** It is posted once it has lasted this many seconds. */
  readonly after?: number;
  /** These stand between what the finding says and its remedy. */
  readonly lines?: readonly CardText[];
  readonly offers?: readonly CommandOffer[];
  /** People are notified again when a new one appears. */
  readonly parts?: readonly string[];
  /** The bot cannot see the work that ends it, so a person may mark it as done. */
  readonly isClosedByHand?: true;
  /** These get a copy without buttons. They are no alert channels, so it must name no guest. */
  readonly alsoAt?: readonly { readonly platform: Platform; readonly channel: string }[];
}

/**
 * A check that the running bot repeats. An alert is known by `name` and the `about` of its finding. It is resolved by
 * `ok`, stays open on `unknown` or an error, and otherwise ends as no longer seen.
 */
export interface SelfCheck {
  readonly name: string;
  /** The seconds between two runs. */
  readonly every: number;
  /** Otherwise its first run is a minute after the start. */
  readonly runsAtStart?: true;
  look(): Promise<readonly DoctorFinding[]>;
}
