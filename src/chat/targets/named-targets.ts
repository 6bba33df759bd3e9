import { guestsCalled, guestsPerhapsCalled } from '../../access/pick-guest.ts';
import { isGuestOption } from '../../commands/option-kinds.ts';
import type { ParsedCommand } from '../../commands/parse.ts';
import type { GuestType } from '../../core/cluster/cluster.ts';
import type { CommandOption } from '../../core/commands/command.ts';
import { type GuestGroup, guestsInGroup, isGroupKind, readGuestGroup } from '../../core/commands/guest-selection.ts';
import { guestLabel } from '../../core/pve/guest-label.ts';
import { findByName } from '../../core/text/find-by-name.ts';
import { countOf } from '../../core/text/format.ts';
import type { ClusterContents } from './cluster-contents.ts';

/** This file finds the guests and nodes that a command names, and the clusters that have them. */

export interface NamedTarget {
  readonly option: string;
  readonly name: string;
  readonly is: 'guest' | 'node' | 'guest or node' | GuestGroup['kind'];
  readonly type?: GuestType | undefined;
}

const TYPES: Readonly<Record<string, GuestType>> = { ct: 'lxc', vm: 'qemu' };

/** Guests come first, since a command is about them and not about the node to which they go. */
export function namedTargets({ command, options }: ParsedCommand): readonly NamedTarget[] {
  const targets = Object.entries(command.options).flatMap(([option, definition]): NamedTarget[] => {
    const source = definition.completes ?? '';
    const names = namesIn(definition, options[option]);
    if (source === 'node') return names.filter(isOneNode).map((name) => ({ option, name, is: 'node' }));
    if (source === 'replication') return names.map((job) => ({ option, name: guestOfJob(job), is: 'guest' }));
    if (!isGuestOption(definition)) return [];
    const is = command.shortFor ? 'guest or node' : 'guest';
    return names.map((name) => {
      const group = readGuestGroup(name);
      return group ? { option, name: group.name, is: group.kind } : { option, name, is, type: TYPES[source] };
    });
  });
  return targets.toSorted((a, b) => Number(a.is === 'node') - Number(b.is === 'node'));
}

/** An option may hold one name or several, or something else such as `no`. */
function namesIn({ schema }: CommandOption, typed: string | undefined): readonly string[] {
  if (typed === undefined) return [];
  return [schema.safeParse(typed).data].flat().filter((value) => typeof value === 'string');
}

const isOneNode = (name: string): boolean => name.toLowerCase() !== 'all';
const guestOfJob = (job: string): string => job.replace(/^(\d+)-\d+$/, '$1');

/** What a cluster has by that name, as a card calls it. */
export function matchesIn({ guests, nodes }: ClusterContents, { name, is, type }: NamedTarget): readonly string[] {
  if (isGroupKind(is)) {
    const { length } = guestsInGroup(guests, { kind: is, name });
    return length > 0 ? [`${countOf(length, 'guest')} with ${is}:${name}`] : [];
  }
  const called = is === 'node' ? [] : guestsCalled(guests, name);
  const node = is === 'guest' ? undefined : findByName(nodes, name, (candidate) => candidate.name);
  const found = called.filter((guest) => type === undefined || guest.type === type);
  return [...found.map((guest) => `${guestLabel(guest)} on ${guest.node}`), ...(node ? [`node ${node.name}`] : [])];
}

/** Whether the cluster may have what the command names, although it was not found there. */
export function mayHaveUnseen(contents: ClusterContents, targets: readonly NamedTarget[]): boolean {
  if (contents.source === 'unknown') return true;
  const missing = targets.filter((target) => matchesIn(contents, target).length === 0);
  const mayBeNameless = ({ is, name, type }: NamedTarget) =>
    is !== 'node' &&
    !isGroupKind(is) &&
    guestsPerhapsCalled(contents.guests, name).some((guest) => guest.type === (type ?? guest.type));
  return missing.length > 0 && missing.every(mayBeNameless);
}

/**
 * The clusters that have what the command names. Each target narrows the choice, and one that none of them has is left
 * for the command to explain. So `ct stop` of a VM reaches its cluster, and is told there that it is a VM.
 */
export function clustersWith(
  targets: readonly NamedTarget[],
  contents: readonly ClusterContents[],
): readonly ClusterContents[] {
  let found: readonly ClusterContents[] = [];
  for (const target of targets.flatMap((typed) => [{ ...typed, type: undefined }, typed])) {
    const having = (found.length > 0 ? found : contents).filter((one) => matchesIn(one, target).length > 0);
    if (having.length > 0) found = having;
  }
  return found;
}
