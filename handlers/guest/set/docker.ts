import { asRefusal, throwRefusal } from '../../../src/core/failure.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import { parsePropertyString } from '../../../src/core/pve/guest-config.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { quoteForShell } from '../../../src/core/text/shell-word.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import type { SetPart, SetScene } from './part.ts';

/** Proxmox lets only root set `keyctl`, so the node program does it. `nesting` stays on, because systemd needs it too. */
export async function planDocker(isAllowed: boolean, scene: SetScene): Promise<SetPart | undefined> {
  const { config, context, guest, settings } = scene;
  const { node, type, vmid } = guest;
  if (type !== 'lxc') throwRefusal('conflict', { why: 'A VM needs no setting for Docker', next: 'leave docker: out' });
  if (isAllowed && config['unprivileged'] !== '1') {
    const why = 'It is a privileged container, where nesting and keyctl would give access to the node';
    throwRefusal('conflict', { why, next: 'run Docker in an unprivileged container or a VM' });
  }
  // The node program reads only the features in force, and would overwrite the pending ones.
  if (settings.get('features')?.next !== undefined) {
    const why = 'A change of its features waits for its next start';
    throwRefusal('conflict', { why, next: commandText('ct reboot', { vmid }) });
  }
  const before = config['features'] ? parsePropertyString(config['features']) : {};
  const wanted = isAllowed ? { nesting: true, keyctl: true } : { keyctl: false };
  if (Object.keys(wanted).every((name) => (before[name] === '1') === isAllowed)) return undefined;
  const after = { ...before, ...(isAllowed ? { nesting: '1', keyctl: '1' } : { keyctl: '0' }) };
  const features = Object.entries(after)
    .map((pair) => pair.join('='))
    .sort()
    .join(',');
  if (!context.nodes.has(node)) {
    const next = cardText`run this on ${node}, and reboot the container: ${asCode(`pct set ${vmid} --features ${quoteForShell(features)}`)}`;
    throwRefusal('conflict', { why: `Only root may set keyctl, and the bot has no node account on ${node}`, next });
  }
  const call = nodeCall({ cluster: context.reader.name, node }, 'ct.features', { vmid, ...wanted });
  await asRefusal(() => context.nodes.dryRun(call));
  return {
    intent: { docker: { isAllowed, waits: guest.status !== 'stopped' } },
    step: {
      ...nodeProgramStep(call, { name: 'features', says: `Changing the features of CT ${vmid}` }),
      settle: { probe: { kind: 'guest-settings', node, type, vmid, values: { features } }, seconds: 20 },
    },
  };
}
