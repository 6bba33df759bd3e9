import type { Clock } from '../../src/core/clock.ts';
import { fail } from '../../src/core/failure.ts';
import { type HttpAnswer, HttpClient } from '../../src/core/http.ts';
import type { Observation } from '../../src/core/news.ts';
import type { PbsConnection } from '../../src/core/pbs.ts';
import { connectorFor, PinMismatch, type Trust } from './tls.ts';

export interface PbsOptions {
  /** Our name of the server. */
  readonly name: string;
  /** `https://pbs.example:8007`. */
  readonly url: string;
  /** `user@realm!id:secret`. */
  readonly token: string;
  readonly tls: Trust;
  readonly clock: Clock;
  /** Milliseconds until a connection stands, and until an answer begins. */
  readonly timings?: { readonly connect: number; readonly read: number };
}

type Seen = Omit<Observation, 'cluster'>;

const LARGEST = 16 * 1024 * 1024;
/** Seconds. A server leaves out tasks that began before, and verifying a large datastore takes days. */
const SINCE = 4 * 86_400;
/** What a server does by itself, by a part of its name: among thousands of backups its failures would be pushed out. */
const TASK_TYPES = ['verif', 'prune', 'garbage', 'sync', 'tape-backup'] as const;
/** Of each type. */
const TASKS = 5000;

/** A Proxmox Backup Server over its API, reading only. Throws Failed bad-input for what cannot be right; asks nothing yet. */
export function connectPbs({ name, url, token, tls, clock, timings }: PbsOptions): PbsConnection {
  const { connect, read } = timings ?? { connect: 5_000, read: 15_000 };
  if (!/^[^\s:/!=]+@[^\s:/!=]+![A-Za-z][\w.-]+:[\x21-\x7e]+$/.test(token))
    fail('bad-input', {
      what: `the API token of PBS ${name} cannot be used`,
      why: 'it is not of the form user@realm!id:secret',
      next: 'copy it from proxmox-backup-manager user generate-token: tokenid, a colon, value',
    });
  const base = new URL(url).origin;
  const http = new HttpClient({ connect: connectorFor(tls, connect), silenceTimeoutMs: read, maxBodyBytes: LARGEST });
  const secret = token.slice(token.indexOf(':') + 1);

  const get = async (endpoint: string): Promise<Seen> => {
    const seen = (answer: Pick<Seen, 'status' | 'data' | 'error'>): Seen => ({
      at: clock.now() / 1000,
      via: `pbs:${name}`,
      endpoint,
      ...answer,
    });
    try {
      const answer = await http.get(`${base}/api2/json${endpoint}`, {
        headers: { authorization: `PBSAPIToken=${token}`, accept: 'application/json' },
      });
      return seen(contentOf(answer));
    } catch (error) {
      const why =
        error instanceof PinMismatch ? `another certificate than the pinned one: ${error.seen}` : wordsOf(error);
      return seen({ status: 0, error: `${base}: ${why}`.replaceAll(secret, '***') });
    }
  };

  return {
    name,
    async look() {
      const tasks = `/nodes/localhost/tasks?limit=${TASKS}&since=${Math.floor(clock.now() / 1000) - SINCE}`;
      const byType = Promise.all(TASK_TYPES.map((type) => get(`${tasks}&typefilter=${type}`)));
      return Promise.all([byType.then((answers) => together(tasks, answers)), get('/status/datastore-usage')]);
    },
    read: get,
    close: () => http.close(),
  };
}

/** One list; where one part is missing, that is the answer: half of the tasks would look like all. */
function together(endpoint: string, answers: readonly Seen[]): Seen {
  const missing = answers.find(({ data }) => !Array.isArray(data));
  return { ...(missing ?? { ...answers[0]!, data: answers.flatMap(({ data }) => data as unknown[]) }), endpoint };
}

function contentOf({ status, statusText, text }: HttpAnswer) {
  if (status !== 200) return { status, error: (text.trim() || statusText || `HTTP ${status}`).slice(0, 300) };
  try {
    const body = JSON.parse(text) as { data?: unknown } | null;
    if (typeof body === 'object' && body !== null && 'data' in body) return { status, data: body.data };
  } catch {
    // Said below: the same as JSON without data.
  }
  return { status, error: 'the answer is not JSON with data: something other than PBS may be in front of it' };
}

function wordsOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return `${code ?? ''} ${message}`.trim().slice(0, 300);
}
