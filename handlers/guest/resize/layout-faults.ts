import type { CardText } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { GuestSettings } from '../../../src/core/cluster/guest-settings.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf, formatMiB } from '../../../src/core/text/format.ts';
import { builtInMemory, layoutsToSuit, nextVmLayout, roundUpToModules, type VmLayout } from './vm-layout.ts';

type Fault = { readonly why: string; readonly next: CardText } | undefined;

/** `set` and `vm resize` each lack the other's options, so a VM that exists is advised a whole command. */
type Advise = (command: 'set' | 'vm resize', option: string, value: string | number) => CardText;

export function findLayoutFault(
  { status, vmid, isNew }: Pick<Guest, 'status' | 'vmid'> & { readonly isNew?: true },
  settings: GuestSettings,
  values: Readonly<Record<string, string>>,
): Fault {
  const next = nextVmLayout(settings, values);
  const layouts = layoutsToSuit(status !== 'stopped' && 'memory' in values, settings, next);
  const advise: Advise = (command, option, value) =>
    isNew ? `${option}:${value}` : commandText(command, { vmid, [option]: value });
  return (
    coresFault(next) ??
    balloonFault(vmid, settings, values, next.memory) ??
    layouts.map((layout) => memoryModulesFault(layout, next.memory, advise)).find((fault) => fault !== undefined) ??
    numaFault(next, advise)
  );
}

function coresFault({ cores, sockets, vcpus, numa, numaNodes }: VmLayout): Fault {
  const totalCores = cores * sockets;
  if (vcpus > totalCores)
    return {
      why: `The VM’s setting vcpus is ${vcpus}, and with ${countOf(totalCores, 'core')} it would not start any more`,
      next: `choose more cores, or set VCPUs to ${totalCores} in Proxmox first`,
    };
  if (!numa) return undefined;
  const beyond = numaNodes.find(({ lastCpu }) => lastCpu >= totalCores);
  if (!beyond) return undefined;
  return {
    why: `The VM’s setting ${beyond.key} names CPU ${beyond.lastCpu}, and with ${countOf(totalCores, 'core')} it would not start any more`,
    next: cardText`choose more cores, or change ${beyond.key} with ${asCode('qm set')} first`,
  };
}

/** While it is pending that ballooning ends, Proxmox still goes by the present value. */
function balloonFault(
  vmid: number,
  settings: GuestSettings,
  values: Readonly<Record<string, string>>,
  mib: number,
): Fault {
  if ('balloon' in values) {
    const wanted = Number(values['balloon']);
    if (wanted <= mib) return undefined;
    return {
      why: `A minimum memory (balloon) of ${formatMiB(wanted)} is more than the VM’s ${formatMiB(mib)}`,
      next: cardText`choose less, or give the VM more memory first; ${asCode('{root}vm resize')} does that for an existing VM`,
    };
  }
  const { now, next } = settings.get('balloon') ?? {};
  const balloon = Number(next) || Number(now ?? 0);
  if (balloon <= mib) return undefined;
  return {
    why: `The VM’s minimum memory (balloon) is ${formatMiB(balloon)}, more than ${formatMiB(mib)}`,
    next: cardText`lower it first: ${commandText('set', { vmid, balloon: mib })}`,
  };
}

function memoryModulesFault(layout: VmLayout, mib: number, advise: Advise): Fault {
  if (!layout.hotplug) return undefined;
  if (!layout.numa || layout.numaNodes.length > 0)
    return {
      why: 'The VM would not start: its memory hotplug needs NUMA switched on, without NUMA nodes set by hand',
      next: cardText`use ${advise('set', 'numa', 'yes')}, or leave memory out of ${advise('set', 'hotplug', '…')}`,
    };
  if (mib > layout.maxMemory)
    return {
      why: `With ${formatMiB(mib)} memory the VM would not start: with memory hotplug its CPU type takes ${formatMiB(layout.maxMemory)} at most`,
      next: 'choose less memory, or give it another CPU type first',
    };
  const fitting = roundUpToModules(layout, mib);
  if (fitting === mib) return undefined;
  const needs = mib < builtInMemory(layout) ? `at least ${formatMiB(fitting)}` : 'a size of whole memory modules';
  return {
    why: `With ${mib} MiB memory the VM would not start: with memory hotplug it needs ${needs}`,
    next: cardText`use ${advise('vm resize', 'memory', fitting)}`,
  };
}

function numaFault({ hotplug, memory, numa, numaNodes, hugePageSize, sockets }: VmLayout, advise: Advise): Fault {
  if (!numa && hugePageSize > 1)
    return {
      why: 'The VM would not start: its huge pages need NUMA',
      next: cardText`use ${advise('set', 'numa', 'yes')}`,
    };
  if (!numa || hotplug) return undefined;
  if (numaNodes.length > 0) {
    const total = numaNodes.reduce((sum, node) => sum + node.memory, 0);
    if (total === memory) return undefined;
    const keys = numaNodes.map(({ key }) => key).join(', ');
    return {
      why: `With ${memory} MiB memory the VM would not start: its NUMA nodes (${keys}) have ${total} MiB together`,
      next: cardText`change memory and ${keys} together, with ${asCode('qm set')} on its node`,
    };
  }
  const step = sockets * hugePageSize;
  if (memory % step === 0) return undefined;
  const pages = hugePageSize > 1 ? ` in huge pages of ${formatMiB(hugePageSize)}` : '';
  return {
    why: `With ${memory} MiB memory the VM may not start: that cannot be shared evenly among ${countOf(sockets, 'NUMA node')}${pages}`,
    next: cardText`use ${advise('vm resize', 'memory', Math.ceil(memory / step) * step)}`,
  };
}
