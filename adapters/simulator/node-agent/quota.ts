import { setDiskSize } from '../api/resize.ts';
import { badInput, fault, oneLine } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb, isBefore150 } from './call.ts';
import * as field from './fields.ts';
import {
  type LocalGuestConfig,
  mustHaveMac,
  mustNotBeLocked,
  requireLocalConfig,
  runOrRecord,
  runPct,
} from './guest.ts';
import { diskSettings, type GuestDataset, guestDatasets, parsedVolume, requireVolume } from './volumes.ts';

/** ct.quota shrinks a container's disk on ZFS. */

const MIB = 1024 ** 2;

interface QuotaArgs {
  readonly vmid: number;
  readonly disk: string;
  readonly mib: number;
  readonly mac?: string;
}

const aMib: field.FieldCheck<number> = (name, value) => {
  if (typeof value !== 'number') return badInput(`${name} is not a number`);
  if (!/^[1-9][0-9]{0,8}$/.test(String(value))) return badInput(`${name} is not a size in MiB`);
  return value;
};

function volumeOf(args: QuotaArgs, call: AgentCall, what: string): { config: LocalGuestConfig; found: GuestDataset } {
  const { vmid, disk, mac } = args;
  const config = requireLocalConfig(call, vmid);
  if (mac !== undefined) mustHaveMac(config, vmid, mac);
  const next = `check pct config ${vmid}`;
  if (isBefore150(call) && guestDatasets(call, vmid).filter(({ role }) => role === disk).length > 1)
    fault('not-found', what, `several ZFS volumes have the name of its ${disk}`, next);
  const wanted = parsedVolume(diskSettings(config.now[disk]).volume);
  const found = wanted?.owner === vmid ? requireVolume(call, what, wanted) : undefined;
  if (!found) return fault('not-found', what, `its ${disk} is no ZFS volume of its own`, next);
  return { config, found };
}

function ctQuotaProbe(args: QuotaArgs, call: AgentCall): object {
  const { found } = volumeOf(args, call, `the size of ${args.disk} is unknown`);
  const { size } = found.disk.volume;
  const evidence = `${args.disk} has ${Math.floor(size / MIB)} MiB`;
  if (size === args.mib * MIB) return { state: 'already', evidence };
  return { state: 'absent', evidence };
}

function ctQuota(args: QuotaArgs, call: AgentCall) {
  const { vmid, disk, mib } = args;
  const what = `${disk} of CT ${vmid} was not made smaller`;
  const { config, found } = volumeOf(args, call, what);
  const { size, used: bytes } = found.disk.volume;
  if (size === mib * MIB) return { vmid, disk, mib, changed: false };
  mustNotBeLocked(config, what, 'it');
  if (size < mib * MIB)
    fault('conflict', what, `it has ${Math.floor(size / MIB)} MiB, which is smaller already`, 'nothing to do');
  const used = Math.ceil(bytes / MIB);
  const leastMib = used + Math.max(256, Math.ceil(used / 10));
  if (mib < leastMib)
    fault(
      'refused',
      what,
      `it uses ${used} MiB, so it needs at least ${leastMib} MiB`,
      `ask for ${leastMib} MiB or more, or delete files in it first`,
    );
  runOrRecord(call, 'zfs', ['set', `refquota=${mib * MIB}`, oneLine(found.dataset)], '', () => undefined);
  runPct(call, what, vmid, ['rescan', '--vmid', String(vmid)], () => {
    setDiskSize(call.agent, config.guest, disk, mib * MIB);
    call.agent.happened('ct.quota', vmid);
  });
  return { vmid, disk, mib, changed: true };
}

export const quotaVerbs = {
  'ct.quota': defineVerb({
    needs: {
      vmid: field.aVmid,
      disk: field.aText(/^(rootfs|mp[0-9]{1,3})$/, 'a disk of a container (rootfs, mp0)'),
      mib: aMib,
    },
    may: { mac: field.aMac },
    run: ctQuota,
    probe: ctQuotaProbe,
  }),
} satisfies Partial<AgentVerbs>;
