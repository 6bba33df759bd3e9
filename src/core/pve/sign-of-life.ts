import type { ClusterReader } from '../cluster/cluster.ts';
import { Failed } from '../failure.ts';
import type { NodeReader } from '../node-program/nodes.ts';
import { asNeeded, outsideDeadline } from '../waiting/bystanders.ts';
import { firstAnswer, within } from '../waiting/within.ts';

/** A node may still be running its guests if it is a `member` of the cluster, or if it is cut off but still answers. */
export type SignOfLife = 'member' | 'at its API' | 'over SSH';

/** Decides how long the answer of a node itself is awaited. */
export type AnswerWait = (node: string, answer: Promise<SignOfLife | undefined>) => Promise<SignOfLife | undefined>;

/** The result is undefined if the node answers in no way at all. That alone does not prove that it is off. */
export async function findSignOfLife(
  node: string,
  cluster: Pick<ClusterReader, 'nodes' | 'stillAnswers'>,
  nodes: Pick<NodeReader, 'has' | 'quorumFacts'>,
  wait: AnswerWait = (_, answer) => answer,
): Promise<SignOfLife | undefined> {
  const members = await cluster.nodes();
  if (members.some(({ name, online }) => name === node && online)) return 'member';
  const byApi = async () => ((await cluster.stillAnswers(node)) ? 'at its API' : undefined);
  const bySsh = async () => (nodes.has(node) && (await answersLogin(node, nodes)) ? 'over SSH' : undefined);
  return asNeeded(() => wait(node, firstAnswer([byApi(), bySsh()])));
}

/** A machine that is off does not refuse a connection, it only stays silent. Its guests are down while the bot waits. */
const CLUSTER_SILENCE_MS = 3000;

/** The same for a whole cluster, whose `nodes` only monitoring remembers. */
export function findSignOfCluster(
  nodes: readonly string[],
  cluster: Pick<ClusterReader, 'nodes'>,
  ssh: Pick<NodeReader, 'has' | 'quorumFacts'>,
): Promise<SignOfLife | undefined> {
  const byApi = async () => ((await answersAtApi(cluster)) ? 'at its API' : undefined);
  const bySsh = async (node: string) => (ssh.has(node) && (await answersLogin(node, ssh)) ? 'over SSH' : undefined);
  const ask = () => firstAnswer<SignOfLife | undefined>([byApi(), ...nodes.map(bySsh)]);
  return within(CLUSTER_SILENCE_MS, outsideDeadline(ask));
}

/** A refused token or another certificate is an answer too. An error of 500 or more may be that of a proxy. */
async function answersAtApi(cluster: Pick<ClusterReader, 'nodes'>): Promise<boolean> {
  try {
    await cluster.nodes();
    return true;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { reason, status = 0 } = error.failure;
    return reason === 'certificate' || (status >= 400 && status < 500);
  }
}

/** A node that refuses the login, or shows another host key, is running too. */
async function answersLogin(node: string, nodes: Pick<NodeReader, 'quorumFacts'>): Promise<boolean> {
  try {
    await nodes.quorumFacts(node);
    return true;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return error.failure.kind !== 'unavailable' || error.failure.sent !== 'no';
  }
}
