import type { CardText } from '../core/chat/card.ts';
import type { Command, RequiredPrivileges, SshNeed } from '../core/commands/command.ts';
import { grantCommand, hasPrivilegeOnPath, type TokenPrivileges } from '../core/pve/token-privileges.ts';
import { initCommandLine, initStepsFor, type SetupObstacle, type SetupStep } from '../core/site/init-steps.ts';
import { type SiteFacts, siteNeedOf } from '../core/site/site-needs.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { capitalize } from '../core/text/format.ts';
import { joinText } from '../core/text/parts.ts';
import { isSetUpForWatching } from '../core/verbs/index.ts';

/** What the bot was given at one cluster. Read-only mode that was switched on in chat is no part of it. */
export interface ClusterSetup extends SiteFacts {
  /** The config says `readonly: true`. */
  readonly watchesOnly: boolean;
  readonly hasSsh: boolean;
  /** It is undefined while the token's rights could not be read. Then they speak against no command. */
  readonly rights?: TokenPrivileges;
  readonly tokenId?: string;
}

type Needs = Pick<Command, 'name' | 'action' | 'risk' | 'needsSsh' | 'privileges'>;

/** The one answer to "will this command work here?". What depends on a guest or an option is left to the plan. */
export function findSetupObstacle(command: Needs, setup: ClusterSetup): SetupObstacle | undefined {
  // These come first, since no step of `init` would help.
  const need = siteNeedOf(command.name);
  if (need?.isLacking(setup))
    return { steps: [], reasons: [`${need.says.why}.`], next: need.says.next, isOfCluster: need.asks !== undefined };
  const lacks = initStepsFor(command).flatMap((step) => {
    const reason = step === 'changes' ? whyNoChanges(command, setup) : whyNoSsh(command, setup);
    return reason === undefined ? [] : [{ step, reason }];
  });
  if (lacks.length === 0)
    return findForbiddenVerb(command, setup) ?? (setup.watchesOnly ? findRightOnRequest(command, setup) : undefined);
  const [steps, reasons] = [lacks.map(({ step }) => step), lacks.map(({ reason }) => reason)];
  const onRequest = setup.watchesOnly ? undefined : findRightOnRequest(command, setup);
  return onRequest ?? { steps, reasons, next: initAdvice(steps) };
}

export const hasRightOnRequest = (command: Needs): boolean => essentialPrivileges(command)[0]?.onRequest !== undefined;

/** Finds the right that an admin has not asked for. `line` gives it. */
export function findRightOnRequest(command: Needs, { rights, tokenId }: Pick<ClusterSetup, 'rights' | 'tokenId'>) {
  const [first] = essentialPrivileges(command);
  const reason = whyNoChanges(command, { rights });
  if (!first?.onRequest || !rights || !reason) return undefined;
  const role = `Bascule${capitalize(command.name.replace(/.* /, ''))}`;
  const line = grantCommand(role, first.privileges.join(), first.path, rights, tokenId);
  const next = cardText`an admin runs on a node: ${asCode(line)}`;
  return { steps: [], reasons: ['This is off by default.', reason], next, line };
}

/** Without steps it is `doctor` that has the line. */
export function initAdvice(steps: readonly SetupStep[]): CardText {
  const lines = (['changes', 'ssh'] as const).filter((step) => steps.includes(step)).map(initCommandLine);
  return cardText`on the bot’s machine: ${joinText(lines.map(asCode), ', then ') || asCode('bascule doctor')}`;
}

/** The facts that can change the answer. The node program is slow, so it is asked only on request, or to check a no. */
export function factsToRead(command: Needs, setup: ClusterSetup, isRequested: boolean) {
  // The nodes and the token of a bot that only watches refuse some reads too.
  const asksNodes = isRequested || (setup.watchesOnly && command.risk === 'read');
  const ofSite = [siteNeedOf(command.name)?.asks].filter((fact) => fact !== undefined);
  const mayBeStale = setup.programs !== undefined && findSetupObstacle(command, setup) !== undefined;
  if (setup.hasSsh && command.needsSsh && (asksNodes || mayBeStale)) return [...ofSite, 'rights', 'programs'] as const;
  const rightsCount = asksNodes || (!setup.watchesOnly && initStepsFor(command).includes('changes'));
  const needsRights =
    (rightsCount && essentialPrivileges(command).length > 0) || (!setup.hasSsh && sshNeedOf(command).unless);
  return needsRights ? ([...ofSite, 'rights'] as const) : ofSite;
}

function whyNoChanges(command: Needs, { watchesOnly, rights }: Partial<ClusterSetup>): string | undefined {
  if (watchesOnly) return 'The bot is read-only on this cluster: its config says readonly: true.';
  const essential = essentialPrivileges(command);
  // A token that cannot even read its own rights lists none.
  if (!rights || rights.size === 0 || essential.length === 0) return undefined;
  const names = essential.flatMap(({ privileges }) => privileges);
  // A right on one guest or pool is enough to try: that is how a token for some guests only is meant.
  if ([...rights.values()].some((held) => names.some((name) => held.has(name)))) return undefined;
  const missing = essential.map(({ path, privileges, only }) => {
    const version = only === undefined ? '' : ` (Proxmox VE ${only})`;
    return `${privileges.join(', ')} on ${path}${version}`;
  });
  return `The bot's token lacks ${missing.join(' or ')}.`;
}

/**
 * A command lists first what it cannot do without, once for each version where those differ. What it needs for some
 * guests or options only is left to its plan.
 */
function essentialPrivileges({ privileges = [], needsSsh }: Needs): readonly RequiredPrivileges[] {
  const [first] = privileges;
  if (!first || first.without || first.replicated) return [];
  if (typeof needsSsh === 'object' && needsSsh.planExplains) return [];
  if (first.only === undefined) return [first];
  return privileges.filter(({ only }) => only !== undefined);
}

const sshNeedOf = ({ needsSsh }: Needs): SshNeed => (typeof needsSsh === 'object' ? needsSsh : {});

function mayDoWithoutSsh(command: Needs, { rights }: ClusterSetup): boolean {
  const { unless } = sshNeedOf(command);
  return unless !== undefined && (!rights || hasPrivilegeOnPath(rights, '/', unless));
}

function whyNoSsh(command: Needs, setup: ClusterSetup): string | undefined {
  if (setup.hasSsh || mayDoWithoutSsh(command, setup)) return undefined;
  return 'This needs the node account, and the bot has none.';
}

/** One node that allows the command is enough to try it. */
function findForbiddenVerb(command: Needs, setup: ClusterSetup): SetupObstacle | undefined {
  const { verbs = [] } = sshNeedOf(command);
  const isAllowed = setup.programs?.some((program) => verbs.some((verb) => program.verbs.includes(verb))) ?? true;
  if (verbs.length === 0 || isAllowed || mayDoWithoutSsh(command, setup)) return undefined;
  if (!setup.watchesOnly && setup.programs?.every(isSetUpForWatching)) {
    const next = cardText`an admin runs: ${asCode('bascule setup node --node all')}`;
    return { steps: [], reasons: ['The nodes still allow only monitoring.'], next };
  }
  const next = cardText`an admin runs: ${asCode('bascule node update')}, then for each node: ${asCode(`bascule setup node --verbs ${verbs.join()} --node NODE`)}`;
  return { steps: [], reasons: [`No node allows ${verbs.join(' or ')}.`], next };
}
