// The Cedar schema says what a policy may name: roles, actions, entities and the context.
import type { ActionType, SchemaJson, Type } from '@cedar-policy/cedar-wasm/nodejs';
import type { RiskLevel } from '../src/core/commands/command.ts';
import { fail } from '../src/core/failure.ts';

/** An action as policies name it: `Action::"ct.create"`, a child of the group of its risk. */
export interface PolicyAction {
  readonly action: string;
  readonly risk: RiskLevel;
}

/**
 * Actions are grouped by their risk. `changes` holds routine, disruptive and destructive: everything that touches a
 * cluster. `control` is apart, because stopping a run and cancelling a request must work when changing does not.
 */
const GROUPS = ['read', 'changes', 'routine', 'disruptive', 'destructive', 'control'] as const;
const CHANGING_RISKS: readonly string[] = ['routine', 'disruptive', 'destructive'];

/** The groups an action of this risk is in, directly or through another. */
export function actionGroupsOf(risk: RiskLevel): readonly string[] {
  return CHANGING_RISKS.includes(risk) ? [risk, 'changes'] : [risk];
}

/** The names by which the head of a policy can mean this action: its own, and those of its groups. */
export function actionAndGroups({ action, risk }: PolicyAction): ReadonlySet<string> {
  return new Set([action, ...actionGroupsOf(risk)]);
}

type ResourceType = 'Cluster' | 'Node' | 'Guest' | 'Request' | 'Bot';
const ANY_RESOURCE: readonly ResourceType[] = ['Cluster', 'Node', 'Guest', 'Request', 'Bot'];

export interface SchemaAction extends PolicyAction {
  readonly on: readonly ResourceType[];
}

/** Actions that belong to no command, or that the shipped policies name whether or not a command has them. */
export const BUILT_IN_ACTIONS: readonly SchemaAction[] = [
  { action: 'help', risk: 'read', on: ANY_RESOURCE },
  { action: 'whoami', risk: 'read', on: ANY_RESOURCE },
  // This lets the command `can` report on people other than the one who asks.
  { action: 'can.others', risk: 'read', on: ANY_RESOURCE },
  { action: 'cluster.see', risk: 'read', on: ['Cluster'] },
  { action: 'node.see', risk: 'read', on: ['Node'] },
  { action: 'guest.see', risk: 'read', on: ['Guest'] },
  { action: 'request.see', risk: 'read', on: ['Request'] },
  { action: 'audit.show', risk: 'read', on: ANY_RESOURCE },
  { action: 'approve', risk: 'control', on: ['Request'] },
  { action: 'deny', risk: 'control', on: ['Request'] },
  { action: 'withdraw', risk: 'control', on: ['Request'] },
  { action: 'run.cancel', risk: 'control', on: ['Request'] },
  { action: 'break-glass', risk: 'control', on: ['Request'] },
  { action: 'break-glass.review', risk: 'control', on: ['Request'] },
  // Restoring a VM in place deletes its disks, whether or not the command is there.
  { action: 'vm.destroy', risk: 'destructive', on: ANY_RESOURCE },
  // The shipped policies name the rest, whether or not their commands are there.
  { action: 'ssh.who', risk: 'read', on: ANY_RESOURCE },
  { action: 'node.log', risk: 'read', on: ANY_RESOURCE },
  // This lets a person see the text of files. `file.show` alone shows size, owner and times.
  { action: 'file.contents', risk: 'read', on: ANY_RESOURCE },
  { action: 'file.restore', risk: 'routine', on: ANY_RESOURCE },
  { action: 'snapshot.keep', risk: 'routine', on: ANY_RESOURCE },
  { action: 'backup.test', risk: 'routine', on: ANY_RESOURCE },
  { action: 'ceph.unset', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ha.set', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'replication.abort', risk: 'routine', on: ANY_RESOURCE },
  { action: 'replication.disable', risk: 'routine', on: ANY_RESOURCE },
  { action: 'person.add', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'person.remove', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'person.prove', risk: 'control', on: ['Request'] },
  { action: 'factor.reset', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ssh.grant', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ssh.revoke', risk: 'routine', on: ANY_RESOURCE },
  { action: 'ssh.sync', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ct.create', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'vm.create', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ct.restore', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'vm.restore', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ct.start', risk: 'routine', on: ANY_RESOURCE },
  { action: 'vm.start', risk: 'routine', on: ANY_RESOURCE },
  { action: 'ct.resize', risk: 'routine', on: ANY_RESOURCE },
  { action: 'vm.resize', risk: 'routine', on: ANY_RESOURCE },
  { action: 'snapshot.create', risk: 'routine', on: ANY_RESOURCE },
  { action: 'snapshot.delete', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'snapshot.rollback', risk: 'destructive', on: ANY_RESOURCE },
  { action: 'file.undo', risk: 'routine', on: ANY_RESOURCE },
  { action: 'ct.reboot', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'vm.reboot', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ct.shutdown', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'vm.shutdown', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ct.migrate', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'vm.migrate', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'guest.clone', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'ssh.extend', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'service.restart', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'proxy.add', risk: 'disruptive', on: ANY_RESOURCE },
  { action: 'alert.ack', risk: 'control', on: ['Cluster'] },
  { action: 'alert.snooze', risk: 'control', on: ['Cluster'] },
  { action: 'alert.test', risk: 'control', on: ['Cluster'] },
  { action: 'readonly.on', risk: 'control', on: ['Bot', 'Cluster'] },
  { action: 'readonly.off', risk: 'control', on: ['Bot', 'Cluster'] },
];

/**
 * Lists the built-in actions and those of the commands, each once and sorted by name. Throws Failed internal when a
 * command gives a built-in action another risk, or when two commands disagree about the risk of one action.
 */
export function allPolicyActions(commands: readonly PolicyAction[]): readonly SchemaAction[] {
  const byName = new Map(BUILT_IN_ACTIONS.map((action) => [action.action, action]));
  for (const { action, risk } of commands) {
    const earlier = byName.get(action);
    if ((GROUPS as readonly string[]).includes(action)) failOnClash(action, 'it is the name of a group of actions');
    if (earlier && earlier.risk !== risk) failOnClash(action, `it is called both ${earlier.risk} and ${risk}`);
    if (!earlier) byName.set(action, { action, risk, on: ANY_RESOURCE });
  }
  return [...byName.values()].sort((a, b) => (a.action < b.action ? -1 : 1));
}

function failOnClash(action: string, why: string): never {
  fail('internal', {
    what: 'the policies were not loaded',
    why: `action ${action} cannot be used: ${why}`,
    next: 'correct the command that names it',
  });
}

const text: Type<string> = { type: 'String' };
const wholeNumber: Type<string> = { type: 'Long' };
const flag: Type<string> = { type: 'Boolean' };
const texts: Type<string> = { type: 'Set', element: text };
const record = (attributes: Readonly<Record<string, Type<string> & { required?: boolean }>>): Type<string> => ({
  type: 'Record',
  attributes,
});

/**
 * The schema every policy is checked against, from the roles and actions that exist here. `Role` is a closed list,
 * so a misspelt role is an error and not a rule that never applies.
 */
export function buildPolicySchema(roles: readonly string[], actions: readonly SchemaAction[]): SchemaJson<string> {
  return {
    '': { entityTypes: entityTypes(roles), actions: { ...groupDeclarations(), ...actionDeclarations(roles, actions) } },
  };
}

function entityTypes(roles: readonly string[]): SchemaJson<string>[string]['entityTypes'] {
  return {
    Role: { enum: [...roles] },
    Person: { memberOfTypes: ['Role'], shape: record({ id: text }) },
    // The bot's own schedules. They hold no roles, so no rule for people lets them do anything.
    Automation: { shape: record({ id: text }) },
    Bot: {},
    Cluster: { shape: record({ name: text }) },
    Node: { memberOfTypes: ['Cluster'], shape: record({ name: text, cluster: text }) },
    Guest: {
      memberOfTypes: ['Node'],
      shape: record({
        vmid: wholeNumber,
        name: text,
        node: text,
        cluster: text,
        tags: texts,
        pool: { ...text, required: false },
        protected: flag,
      }),
    },
    // The requester is a text, not a Person: a question does not carry the requester's roles, so a rule such as
    // `resource.requester in Role::"admin"` would silently never hold. As text it does not validate.
    Request: {
      memberOfTypes: ['Cluster'],
      shape: record({
        id: text,
        requester: text,
        cluster: text,
        command: text,
        action: text,
        risk: text,
        // The id of the person that the request is about, and empty where it is about none.
        person: text,
        // These describe the guests that it changes. `tags` has the tags of any of them, `sharedTags` those that all have.
        vmids: { type: 'Set', element: wholeNumber },
        pools: texts,
        tags: texts,
        sharedTags: texts,
      }),
    },
  };
}

function groupDeclarations(): Record<string, ActionType<string>> {
  return Object.fromEntries(
    GROUPS.map((group) => [group, CHANGING_RISKS.includes(group) ? { memberOf: [{ id: 'changes' }] } : {}]),
  );
}

function actionDeclarations(
  roles: readonly string[],
  actions: readonly SchemaAction[],
): Record<string, ActionType<string>> {
  const context = record({
    platform: text,
    channel: text,
    risk: text,
    riskCodes: texts,
    effects: texts,
    cores: wholeNumber,
    memoryMiB: wholeNumber,
    diskGiB: wholeNumber,
    accessMinutes: wholeNumber,
    weekday: wholeNumber,
    minuteOfDay: wholeNumber,
    approvals: record(Object.fromEntries(roles.map((role) => [role, wholeNumber]))),
    approvers: wholeNumber,
    confirmed: flag,
    typed: flag,
    secondFactor: flag,
    proven: flag,
    reason: text,
    noOtherApprover: flag,
    revokesNonOperator: flag,
    keepsLostChanges: flag,
    severalGuests: flag,
    ownNumber: flag,
    asRequester: flag,
    readonly: flag,
    early: flag,
  });
  return Object.fromEntries(
    actions.map(({ action, risk, on }) => [
      action,
      {
        memberOf: [{ id: risk }],
        appliesTo: { principalTypes: ['Person', 'Automation'], resourceTypes: [...on], context },
      },
    ]),
  );
}
