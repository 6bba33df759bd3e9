import type { SecondFactor } from '../access/second-factor.ts';
import type { AliasResolver } from '../commands/parse.ts';
import type { ClusterMemories } from '../core/cluster/last-seen.ts';
import type { Vocabulary } from '../core/commands/vocabulary.ts';
import type { Log } from '../core/log.ts';
import type { Incidents } from '../incidents/incidents.ts';
import type { ClusterSetups } from '../messages/cluster-setups.ts';
import type { OfferChecks } from '../messages/offer-checks.ts';
import type { EmergencyOverride } from '../requests/emergency-override.ts';
import type { RequestMessages } from '../requests/messages.ts';
import type { Planning, PlanningParts } from '../requests/planning.ts';
import type { Requests } from '../requests/requests.ts';
import type { ChangeHold } from '../runs/change-hold.ts';

/** The rest of the bot, as the code that handles commands and clicks needs it. */
export interface ChatParts extends Omit<PlanningParts, 'checks' | 'ssh' | 'systems' | 'orders' | 'departureOf'> {
  readonly changeHold: ChangeHold;
  readonly log: Log;
  readonly setups: ClusterSetups;
  readonly offerChecks: OfferChecks;
  readonly planning: Planning;
  readonly requests: Requests;
  readonly secondFactor: SecondFactor;
  readonly incidents: Incidents;
  readonly memories: ClusterMemories;
  readonly aliases: AliasResolver;
  readonly vocabulary: Vocabulary;
  readonly messages: RequestMessages;
  readonly override: EmergencyOverride;
}

/** What is needed to judge and carry out a click on the button of a request. */
export type ButtonParts = Pick<
  ChatParts,
  | 'clock'
  | 'clusters'
  | 'incidents'
  | 'judge'
  | 'override'
  | 'people'
  | 'planning'
  | 'requests'
  | 'secondFactor'
  | 'setups'
  | 'store'
>;
