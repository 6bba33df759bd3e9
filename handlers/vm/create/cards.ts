import { z } from 'zod';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { PlanPreview } from '../../../src/core/commands/command.ts';
import { canonicalIp } from '../../../src/core/network/ip-addresses.ts';
import { allowVmsLine } from '../../../src/core/node-program/vm-allowance.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, aside, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { sizesBesideTitle } from '../../cards/new-guest-sizes.ts';
import { redundancyLine } from '../../ct/create/cards.ts';
import { describePlannedAddresses, networkDetailLines } from '../../ct/create/network-lines.ts';
import { missingReplicaLines } from '../../ct/create/replication.ts';
import { describeNewSettings } from '../../guest/settings/changes.ts';
import type { VmCreateIntent } from './intent.ts';
import { vmSetupLines } from './setup.ts';

type CreatePlan = Plan<VmCreateIntent>;

export function vmSizes(intent: VmCreateIntent): VmCreateIntent {
  const sockets = Number(intent.settings?.find(({ name }) => name === 'sockets')?.to ?? 1);
  return { ...intent, cores: intent.cores * sockets };
}

export function vmCreatePreview(plan: CreatePlan): PlanPreview {
  const { intent } = plan;
  const { owner, source } = intent;
  const sizes = sizesBesideTitle(vmSizes(intent), plan.title);
  let summary = `From ${source.name}: ${[...sizes, describePlannedAddresses(intent)].join(', ')}`;
  if (!intent.start) summary += '. The VM will not be started';
  const access = `${owner.user} gets SSH access with their GitHub keys.`;
  const keys = owner.keys.map((key) => `Key of ${owner.user}: ${key}`);
  const details = [sourceLine(intent), ...keys, ...configurationLines(intent)];
  const lines = [redundancyLine(plan), access, ...describeNewSettings(intent.settings ?? []), ...vmSetupLines(intent)];
  if (source.kind === 'template')
    lines.push('The VM inherits the template’s accounts, keys, files and firewall rules.');
  const states = { image: source.name, cores: vmSizes(intent).cores, memory: intent.memoryMiB, disk: intent.diskGiB };
  return previewCard(plan, lines, { summary, details, states });
}

function sourceLine({ source }: VmCreateIntent): string {
  if (source.kind === 'template') return `The VM is a full copy of template ${source.vmid} ${source.name}.`;
  return `If the node lacks the image ${source.name}, it is downloaded from ${new URL(source.url).host} first.`;
}

function configurationLines(intent: VmCreateIntent): readonly string[] {
  const { source, tags } = intent;
  const settings = [`on ${intent.storage}`, intent.protection ? 'protected' : 'not protected'];
  if (intent.onboot) settings.push('starts with its node');
  if (tags.length > 0) settings.push(`tags ${tags.join(' ')}`);
  if (intent.pool) settings.push(`pool ${intent.pool}`);
  const checksum = source.kind === 'image' ? [`${source.url} must have the checksum ${source.checksum}`] : [];
  return [...networkDetailLines(intent), settings.join(', '), ...checksum];
}

const pingSchema = z.object({ ping: z.enum(['answered', 'silent', 'not-asked']), why: z.string().optional() });

export function vmCreateResult(plan: CreatePlan, run: RunRecord): Card {
  const { intent } = plan;
  const { hostname, node, owner, vmid } = intent;
  const ip = canonicalIp(intent.address) ?? canonicalIp(intent.address6);
  const seen = pingSchema.safeParse(run.steps.find(({ name }) => name === 'start')?.result).data;
  const isSilent = seen?.ping === 'silent';
  const where = `${node}, ${ip ?? describePlannedAddresses(intent)}`;
  let title = `Created: VM ${vmid} ${hostname} runs on ${where}`;
  if (isSilent) title = `Created, NO answer yet: VM ${vmid} ${hostname} runs on ${where}`;
  if (!intent.start) title = `Created, not started: VM ${vmid} ${hostname} on ${where}`;
  const misfits = plan.risks.filter(({ code }) => code.endsWith('-fits-no-network')).map(({ says }) => says);
  const card = resultCard(title, run, [answerLine(intent, ip, seen), ...misfits, ...aftercareLines(plan, ip)]);
  return {
    ...card,
    tone: isSilent || misfits.length > 0 ? 'warning' : card.tone,
    code: [`ssh ${owner.user}@${ip ?? 'ADDRESS'}`],
    details: [...networkDetailLines(intent), redundancyLine(plan), ...laterUseLines(intent)],
  };
}

function answerLine(
  { node, setup, start, vmid }: VmCreateIntent,
  ip: string | undefined,
  seen: z.infer<typeof pingSchema> | undefined,
): CardText {
  if (!start) return cardText`To start it: ${commandText('vm start', { vmid }, 'bare')}`;
  if (seen?.ping === 'answered')
    return `The VM answers a ping from ${node}. The login was not tried, and may need a minute more.`;
  if (seen?.ping === 'silent')
    return `The VM did not answer pings from ${node}. It may still be booting, or a firewall may block them. If the login fails, open its console in Proxmox.`;
  if (setup) return 'The VM has booted. The login was not tried.';
  let why = seen?.why ?? `the bot has no node account on ${node}`;
  if (ip === undefined) why = 'its address is not known';
  return `The bot could not check whether the VM has booted: ${why}.`;
}

function laterUseLines({ node, setup, upgrade, vmid }: VmCreateIntent): readonly CardText[] {
  const allow = asCode(allowVmsLine(vmid, node));
  if (setup) return [cardText`SSH access for others and file restores need root’s permission: ${allow}`];
  const lines = [
    cardText`SSH access for others and file restores need qemu-guest-agent in the VM, which most cloud images lack, and root’s permission: ${allow}`,
  ];
  if (upgrade)
    lines.push('The VM installs updates at its first boot, so its package manager is locked for some minutes.');
  return lines;
}

function aftercareLines(plan: CreatePlan, ip: string | undefined): readonly CardText[] {
  const { intent } = plan;
  const { backupJobs, mac, owner, vmid } = intent;
  const lines: CardText[] = [`${owner.user} has permanent SSH access, with sudo.`];
  if (intent.setup)
    lines.push(
      `The script ${intent.setup.name} ended with exit code 0. To read its output, press Show output in the thread.`,
    );
  if (ip === undefined) lines.push(`Your DHCP server or router shows its address, under ${mac}.`);
  if (intent.hasJumpHost)
    lines.push('The jump host does not accept these keys, so log in from a network that reaches the VM.');
  lines.push(...missingReplicaLines(plan));
  if (backupJobs?.length === 0)
    lines.push(
      cardText`No backup job covers this guest${aside`: ${commandText('backup cover', { vmid })} adds it to one`}.`,
    );
  return lines;
}
