import { readFileSync } from 'node:fs';
import { afterwards, until } from './asking.ts';
import { machine } from './machine.ts';

/** The arguments of `pvesm`. Proxmox has used the first two, and the third stands for its next change. */
const FORMS = {
  'volume first': (disk: string, options: string) => `import ${disk} ${options}`,
  'volume last': (disk: string, options: string) => `import ${options} -- ${disk}`,
  unknown: (disk: string, options: string) => `import ${options.replace('-snapshot ', '-up-to ')} -- ${disk}`,
};
export type Form = keyof typeof FORMS;

/**
 * Leaves a receiver on a volume of `local-zfs` that has got half a stream. The volume must have the snapshot `base`, and
 * the script `change` writes what was being sent. Returns what happens when TCP gives up.
 */
export async function cutSend(vmid: number, volume: string, base: string, change: string, form: Form = 'volume last') {
  const dataset = `rpool/data/${volume}`;
  const next = `__replicate_${vmid}-0_1798227600__`;
  const files = `/run/cut-${vmid}`;
  const giveUp = `systemctl stop sender-${vmid} || true; ${until(`! systemctl is-active receiver-${vmid}`)}`;
  afterwards(`${giveUp}; rm -f ${files}.*`);
  await machine.put('/root/pvesm', readFileSync(new URL('guest/pvesm', import.meta.url), 'utf8'), '0755');
  // As under sshd, the death of pvesm must not take its child along.
  await machine.sh(`${change}
    zfs snapshot ${dataset}@${next}
    zfs send -Rp -I ${base} ${dataset}@${next} > ${files}.stream
    ${until(`zfs rollback -r ${dataset}@${base}`)}
    mkfifo ${files}.pipe
    systemd-run --collect --unit sender-${vmid} sh -c 'exec > ${files}.pipe; head -c 1M ${files}.stream; exec sleep 1d'
    systemd-run --collect --unit receiver-${vmid} -p KillMode=process sh -c 'exec < ${files}.pipe /root/pvesm \\
      ${FORMS[form](`local-zfs:${volume} zfs -`, `-with-snapshots 1 -snapshot ${next} -allow-rename 0 -base ${base}`)}'
    ${until(`zfs list ${dataset}/%recv`)}`);
  return () => machine.sh(giveUp);
}

export const fill = (path: string): string => `dd if=/dev/urandom of=${path} bs=1M count=2 conv=fsync`;
