import { isIP } from 'node:net';
import { isKeyIgnored } from '../../core/alerts/alert-keys.ts';
import { unlessFailed } from '../../core/failure.ts';
import {
  type AddressSurvey,
  hostnameOf,
  nodesWithoutLogin,
  SETUP_KEYS,
  surveyAddresses,
} from '../../core/site/setup-gaps.ts';
import { howToCall } from '../how-to-call.ts';
import { addAddress, verifyMemberAddress } from './discover-cluster.ts';
import { initFlags } from './flags.ts';
import { type ClusterInDraft, readDraftClusters, withDraftCluster } from './habits/index.ts';
import { findUsualGrants, offerGrants } from './habits/rights.ts';
import { sshStep } from './ssh.ts';
import type { InitRun, InitStep, Prompter } from './types.ts';

/** When `bascule init` is run again, it follows what has changed since: the members, their addresses and the rights. */

type Update = (prompter: Prompter) => Promise<void> | void;

/** With any other option, the run has a purpose of its own, such as adding a colleague. */
const NEUTRAL_FLAGS = ['cluster', 'fingerprint', 'login', 'via', 'no-start'];

export function updateSetupStep(run: InitRun, wasConfigured: (cluster: string) => boolean): InitStep {
  const { flags, meant } = run;
  const isPlain = Object.entries(flags).every(
    ([name, value]) => !value || !(name in initFlags) || NEUTRAL_FLAGS.includes(name),
  );
  let updates: readonly Update[] = [];
  return {
    name: 'update',
    heading: 'Changes in the cluster',
    isDone: () => !(isPlain || flags.ssh || flags.changes || meant.isNew === false),
    async applies(draft) {
      const clusters = readDraftClusters(run.file, draft).filter(
        ({ name }) => wasConfigured(name) && name === (meant.name ?? name),
      );
      // The check at the end of the run reports a cluster that does not answer.
      const found = await Promise.all(clusters.map((cluster) => unlessFailed(() => findUpdates(cluster, run))));
      updates = found.flatMap((ofCluster) => ofCluster ?? []);
      return updates.length > 0;
    },
    async run(prompter) {
      for (const update of updates) await update(prompter);
    },
  };
}

async function findUpdates(cluster: ClusterInDraft, run: InitRun): Promise<readonly Update[]> {
  const { name, entry, draft } = cluster;
  const survey = await withDraftCluster(cluster, surveyAddresses);
  const answering = survey.addresses.filter(({ isAnswering }) => isAnswering);
  const isMember = (node?: string) => survey.members.some((member) => member.name === node);
  // A node that was separated keeps the token and the CA, and takes itself for the whole cluster.
  if (!answering.every(({ node }) => isMember(node)))
    return [({ say }) => say(`The urls of ${name} lead to different clusters. Remove those of nodes that have left.`)];
  const own = answering.find(({ url }) => survey.members.some(({ ip }) => ip === hostnameOf(url)));
  const base = (own ?? answering[0])?.url;
  if (base === undefined) return [];
  const isWanted = (key: string) => !isKeyIgnored(key, entry.systems.ignore);
  const updates: Update[] = [];

  for (const member of isWanted(SETUP_KEYS.addresses) ? survey.withoutAddress : [])
    updates.push(async (prompter) => {
      const found = await withDraftCluster(cluster, (connection) =>
        verifyMemberAddress(connection, member, base, entry),
      );
      if (typeof found === 'string') prompter.say(`No address was added for ${member.name}. ${found}`);
      else addAddress(prompter, cluster, found);
    });

  const findLines = () => withDraftCluster(cluster, (connection) => findUsualGrants(connection.reader(), entry));
  const mayChange = !entry.readonly && draft.get(['readonly']) !== true;
  if (mayChange && isWanted(SETUP_KEYS.rights) && (await findLines()).length > 0)
    updates.push((prompter) => {
      prompter.say(
        `\nSome commands cannot work on ${name}. If you left out their rights on purpose, skip this, and add ${SETUP_KEYS.rights} to systems.ignore.`,
      );
      return offerGrants(prompter, `usual-${name}`, findLines, { urls: [base] }, run.rootScripts);
    });

  const newNodes = nodesWithoutLogin(survey, entry).filter((node) => isWanted(`${SETUP_KEYS.ssh}/${node}`));
  if (newNodes.length > 0 && run.flags.ssh === undefined)
    updates.push((prompter) => {
      prompter.say(`\nThe bot has no node account on ${newNodes.join(', ')}.`);
      if (run.canAsk && entry.shell?.key)
        return sshStep({ ...run, meant: { name } }, undefined, newNodes).run(prompter, draft);
      const command = entry.shell?.key ? 'init --ssh' : 'setup node --public-key FILE';
      return prompter.say(`To add it: ${howToCall(`${command} --cluster ${name}`)}`);
    });

  const goneUrls = formerAddresses(survey, base);
  const goneNodes = Object.keys(entry.shell?.nodes ?? {}).filter((node) => !isMember(node));
  if (survey.quorate && goneUrls.length + goneNodes.length > 0)
    updates.push((prompter) => removeFormerNodes(prompter, cluster, goneUrls, goneNodes, run.canAsk));
  return updates;
}

/** Only a silent address in the network of the members, with their port, was a node's. Others are proxies or tunnels. */
function formerAddresses({ members, addresses }: AddressSurvey, base: string): readonly string[] {
  const networkOf = (host = '') => host.replace(/[^.:]*$/, '');
  // Proxmox may name no address for a member that is offline.
  if (members.some(({ online }) => !online)) return [];
  return addresses.flatMap(({ url, node }) => {
    const host = hostnameOf(url);
    const isBesideMembers = isIP(host) && members.some(({ ip }) => networkOf(ip) === networkOf(host));
    return isBesideMembers && new URL(url).port === new URL(base).port && !members.some(({ name }) => name === node)
      ? url
      : [];
  });
}

async function removeFormerNodes(
  prompter: Prompter,
  { name, entry, draft }: ClusterInDraft,
  urls: readonly string[],
  nodes: readonly string[],
  canAsk: boolean,
) {
  const found = `No longer in cluster ${name}: ${[...nodes, ...urls].join(', ')}.`;
  // Only a person can tell a former node's address from a floating one that is down just now.
  if (!canAsk) return prompter.say(`${found} Remove that from the config, or run init at a terminal.`);
  const asks = `${found} Remove from the config?`;
  if (!(await prompter.confirm({ name: `remove-former-${name}`, asks, initial: true }))) return;
  const scripts = Object.keys(draft.get(['scripts']) ?? {});
  const inUse = [entry.house.ssh.jump?.node, ...scripts.flatMap((script) => draft.get(['scripts', script, 'nodes']))];
  const { kept, removed = [] } = Object.groupBy(nodes, (node) => (inUse.includes(node) ? 'kept' : 'removed'));
  if (kept) prompter.say(`First remove ${kept.join(', ')} from house.ssh.jump and scripts, then run init again.`);
  for (const node of removed) draft.set(['clusters', name, 'shell', 'nodes', node], undefined);
  const path = ['clusters', name, 'urls'];
  for (const url of urls)
    draft.set(
      path,
      (draft.get(path) as string[]).filter((other) => new URL(other).origin !== url),
    );
  for (const gone of [...removed, ...urls]) prompter.say(`Removed ${gone}, which is no longer in cluster ${name}.`);
}
