import { defineCommand, type PlanBody, type PlanContext, type Values } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { type Call, MARKER, type Plan, type PlannedStep, type Risk } from '../../src/core/plan.ts';
import { readSchedule } from '../../src/core/pve/calendar-event.ts';
import { addReplicationStep, createCtStep, startStep } from '../../src/core/pve/operations.ts';
import { downloadTemplateStep } from '../../src/core/pve/template-operations.ts';
import { mebibytes, size, usedOf } from '../../src/core/text/format.ts';
import { inside } from '../parts/address.ts';
import * as options from '../parts/options.ts';
import { diskSpace, onGuests, power, replicateIfReplicated } from '../parts/privileges.ts';
import { freeJobId } from '../parts/replication-targets.ts';
import { mayReplicate } from '../parts/token-rights.ts';
import { usedNumbers } from '../parts/used-numbers.ts';
import { type NewGuest, newcomers, newcomersIntent } from './parts/create-access.ts';
import { backupOf } from './parts/create-backup.ts';
import { newCtPreview, newCtResult } from './parts/create-cards.ts';
import type { CreateIntent } from './parts/create-intent.ts';
import { chooseNumber, freeHostname, macFor, type Numbered, takenAddresses } from './parts/create-names.ts';
import { choosePlace, type Place } from './parts/create-placement.ts';
import { findSetup, insideSteps, nodesAgree, setupIntent, unlockHint, verbsFor } from './parts/create-setup.ts';

const takes = {
  hostname: options.hostname,
  node: options.optional(options.node, 'Node to create it on; default: the one with most free memory'),
  vmid: options.optional(options.newVmid),
  template: options.optional(options.template),
  storage: options.optional(options.storage),
  disk: options.optional(options.disk),
  cores: options.optional(options.cores),
  memory: options.optional(options.memory),
  start: options.optional(options.yesNo('start', 'Start it once it is created; default: yes')),
  replicate: options.optional(options.replicate),
  tags: options.optional(options.tags),
  person: options.optional(options.people),
  sudo: options.optional(options.yesNo('sudo', 'Whether these people may become root in it; default: no')),
  expires: options.optional(options.expires, 'How long they have SSH access; default: as the config says'),
  docker: options.optional(options.yesNo('docker', 'Allow Docker in it (nesting and keyctl); default: no')),
  setup: options.optional(options.setup),
  backup: options.optional(options.backupOrNone),
  protection: options.optional(options.yesNo('protection', 'Protect it against removal; default: as the config says')),
};

type Wanted = Values<typeof takes>;

export const ctCreate = defineCommand({
  name: 'ct create',
  summary: 'Create a container with the defaults of the config, start it and replicate it',
  examples: [
    'ct create hostname:robotoff node:ovh1',
    'ct create robotoff ovh1 memory:4G disk:20 replicate:ovh3',
    'ct create hostname:scratch start:no replicate:no tags:test',
    'ct create hostname:metabase person:@alice sudo:yes docker:yes setup:base',
  ],
  options: takes,
  positional: ['hostname', 'node'],
  action: 'ct.create',
  privileges: [
    onGuests(
      'VM.Allocate',
      'VM.Config.CPU',
      'VM.Config.Disk',
      'VM.Config.Memory',
      'VM.Config.Network',
      'VM.Config.Options',
    ),
    ...power,
    ...replicateIfReplicated,
    diskSpace,
    { path: '/storage', privileges: ['Datastore.AllocateTemplate'], without: 'cannot download a missing template' },
    { path: '/sdn/zones/localnetwork', privileges: ['SDN.Use'] },
  ],
  risk: 'disruptive',
  version: 2,
  plan,
  preview: newCtPreview,
  result: newCtResult,
});

/** Everything that was asked for or follows from the config, each found free and possible. */
async function choose(wanted: Wanted, context: PlanContext<CreateIntent>, what: string) {
  const { ct } = context.defaults;
  const { hostname } = wanted;
  const start = wanted.start ?? true;
  const agentVerbs = verbsFor(wanted, start, context, what);
  const setup = wanted.setup === undefined ? undefined : findSetup(wanted.setup, context, what);
  const people = await newcomers(wanted, context, what);
  const [place, taken] = await Promise.all([
    choosePlace({ ...wanted, agentVerbs }, context, what),
    takenAddresses(context),
    // Most of this does not depend on the place, so it is read meanwhile.
    usedNumbers(context),
  ]);
  const used = await usedNumbers(context, [place.node.name, ...(place.replicaOn ? [place.replicaOn] : [])]);
  const numbered = await chooseNumber(wanted.vmid, taken, context, what, used);
  const { vmid } = numbered;
  return {
    hostname,
    start,
    docker: wanted.docker ?? false,
    protection: wanted.protection ?? ct.protection,
    setup,
    people,
    place,
    numbered,
    unread: taken.unread,
    job: place.replicaOn === undefined ? undefined : await planJob(vmid, place.replicaOn, context, what),
    tags: [...new Set([...ct.tags, ...(wanted.tags ?? [])])],
    size: { cores: wanted.cores ?? ct.cores, memory: wanted.memory ?? ct.memory },
    mac: people ? macFor(vmid, hostname, context) : undefined,
  };
}

type Chosen = Awaited<ReturnType<typeof choose>>;

async function stepsOf(chosen: Chosen, context: PlanContext, what: string): Promise<readonly PlannedStep[]> {
  const { docker, hostname, job, mac, numbered, people, place, protection, setup, size, start, tags } = chosen;
  const { address, vmid } = numbered;
  const guest = { node: place.node.name, type: 'lxc', vmid, name: hostname } as const;
  const made: NewGuest = { ...guest, cluster: context.reader.name, mac: mac ?? '', ip: address.ip };
  const extra = insideSteps(docker, setup, people, made);
  await nodesAgree([...extra.before, ...extra.after], context, what);
  const params = parameters(hostname, place, { ...numbered, mac }, size, { tags, protection }, context);
  const create = createCtStep(place.node.name, vmid, hostname, params);
  const { download, template } = place;
  return [
    ...(download ? [downloadTemplateStep(place.node.name, template.storage, download)] : []),
    { ...create, byHand: [...unlockHint(made, context), ...(create.byHand ?? [])] },
    ...extra.before,
    ...(start ? [startStep(guest, { undo: true })] : []),
    ...(job ? [addReplicationStep(job.id, job.target, job.schedule, `Replicating to ${job.target}`)] : []),
    ...extra.after,
  ];
}

async function plan(wanted: Wanted, context: PlanContext<CreateIntent>): Promise<PlanBody<CreateIntent>> {
  const { reader, defaults } = context;
  const { hostname } = wanted;
  const what = `${hostname} was not created`;
  await freeHostname(hostname, context, what);
  const chosen = await choose(wanted, context, what);
  const { job, numbered, people, place, size, tags } = chosen;
  const { vmid, address } = numbered;
  const node = place.node.name;
  const pool = defaults.ct.pool ? { pool: defaults.ct.pool } : {};
  const steps = await stepsOf(chosen, context, what);
  const backup = await backupOf(wanted.backup, { vmid, node, ...pool }, context, what);
  return {
    refusal: what,
    target: {
      kind: 'guest',
      id: String(vmid),
      name: hostname,
      node,
      vmid,
      tags,
      ...pool,
      protected: chosen.protection,
    },
    title: `Create CT ${vmid} ${hostname} on ${node}`,
    intent: { ...intentOf(chosen, context), ...backup.intent },
    guards: [
      ...place.guards,
      { code: `vmid-free:${vmid}`, says: `the number ${vmid} is free` },
      { code: `hostname-free:${hostname}`, says: `the name ${hostname} is free` },
      { code: `address-free:${address.ip}`, says: `no guest has ${address.ip}` },
    ],
    observations: [
      ...observations(place),
      ...(job?.unchecked ? [{ label: 'Token rights', value: job.unchecked }] : []),
    ],
    risks: [...risks(numbered, chosen.unread, context), ...tooMuch(size.memory, place.node), ...(people?.risks ?? [])],
    steps: [...steps, ...backup.steps],
    reserves: [
      `vmid/${reader.name}/${vmid}`,
      `address/${reader.name}/${address.ip}`,
      `hostname/${reader.name}/${hostname}`,
      ...(job ? [`replication/${reader.name}/${job.id}`] : []),
    ],
    // Nobody gets access here while another run removes all of theirs.
    locks: [`guest/${reader.name}/${vmid}`, ...(people?.people ?? []).map(({ id }) => `link/${id}`)],
  };
}

/** Everything that people approve. */
function intentOf(chosen: Chosen, { defaults: { ct }, zone }: PlanContext): CreateIntent {
  const { docker, hostname, job, mac, numbered, people, place, setup, size, start, tags } = chosen;
  const { address, vmid } = numbered;
  return {
    node: place.node.name,
    vmid,
    hostname,
    address: address.cidr,
    gateway: ct.gateway,
    gatewayInside: inside(address, ct.gateway),
    bridge: place.bridge,
    template: place.template.volid,
    templateName: place.template.name,
    ...(place.download ? { downloadFrom: place.download.from } : {}),
    storage: place.storage.id,
    diskGiB: place.disk,
    cores: size.cores,
    memoryMiB: size.memory,
    swapMiB: ct.swap,
    unprivileged: ct.unprivileged,
    onboot: ct.onboot,
    protection: chosen.protection,
    tags,
    pool: ct.pool ?? null,
    start,
    replicateTo: job?.target ?? null,
    replicationJob: job?.id ?? null,
    schedule: job?.schedule ?? null,
    mac: mac ?? null,
    access: people ? newcomersIntent(people) : null,
    zone,
    docker,
    setup: setup ? setupIntent(setup) : null,
  };
}

/** What Proxmox is sent. No password: people log in with SSH keys. It takes switches as 1 and 0 only. */
function parameters(
  hostname: string,
  place: Place,
  { address, mac }: Numbered & { readonly mac: string | undefined },
  size: { readonly cores: number; readonly memory: number },
  { protection, tags }: Pick<Chosen, 'protection' | 'tags'>,
  { defaults, asker }: PlanContext,
): Call['params'] {
  const { ct } = defaults;
  return {
    hostname,
    ostemplate: place.template.volid,
    rootfs: `${place.storage.id}:${place.disk}`,
    cores: size.cores,
    memory: size.memory,
    swap: ct.swap,
    net0: `name=eth0,bridge=${place.bridge},ip=${address.cidr},gw=${ct.gateway}${mac ? `,hwaddr=${mac}` : ''}`,
    ...(ct.nameserver ? { nameserver: ct.nameserver } : {}),
    ...(ct.searchdomain ? { searchdomain: ct.searchdomain } : {}),
    unprivileged: ct.unprivileged ? 1 : 0,
    onboot: ct.onboot ? 1 : 0,
    protection: protection ? 1 : 0,
    ...(tags.length > 0 ? { tags: tags.join(';') } : {}),
    ...(ct.pool ? { pool: ct.pool } : {}),
    description: `Made for ${asker.id} by Bascule\n${MARKER}`,
    start: 0,
  };
}

async function planJob(vmid: number, target: string, context: PlanContext, what: string) {
  const { defaults, reader, everything, reserved } = context;
  const schedule = readSchedule(defaults.ct.replicateSchedule);
  if ('problem' in schedule) {
    return fail('bad-input', {
      what,
      why: `house.ct.replicateSchedule in the config: ${schedule.problem}`,
      next: 'an admin corrects the config',
    });
  }
  const unchecked = await mayReplicate(context, { vmid, pool: defaults.ct.pool }, what);
  const jobs = await everything.replicationJobs();
  return {
    id: freeJobId(vmid, jobs, reserved, reader.name),
    target,
    schedule: schedule.value,
    unchecked: unchecked && `right to replicate not checked: ${unchecked}`,
  };
}

function risks({ address }: Numbered, unread: readonly string[], { defaults }: PlanContext): readonly Risk[] {
  const { gateway } = defaults.ct;
  return [
    ...(inside(address, gateway)
      ? []
      : [
          {
            code: 'gateway-outside',
            says: `Gateway ${gateway} is outside ${address.cidr}: it works only where the network routes it on-link.`,
          },
        ]),
    ...unread.map((node) => ({
      code: `addresses-unread:${node}`,
      says: `${node} is unreachable: one of its guests may already use ${address.ip}.`,
    })),
  ];
}

/** Proxmox makes it all the same; what it then takes, the other guests of the node lose. */
function tooMuch(mebibyte: number, { name, memoryTotal }: Place['node']): readonly Risk[] {
  if (memoryTotal === undefined || mebibyte * 1024 ** 2 <= memoryTotal) return [];
  const says = `It may take ${mebibytes(mebibyte)} of memory, and ${name} has ${size(memoryTotal)}.`;
  return [{ code: 'more-memory-than-node', says }];
}

function observations({ node, storage }: Place): Plan['observations'] {
  return [
    { label: `Free on ${storage.id}`, value: storage.free === undefined ? 'unknown' : size(storage.free) },
    { label: `Memory of ${node.name}`, value: `${usedOf(node.memoryUsed, node.memoryTotal)} used` },
  ];
}
