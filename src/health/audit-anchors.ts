import { createHmac } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Config } from '../config/schema.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { CardText } from '../core/chat/card.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { Clock } from '../core/clock.ts';
import { fail, unlessFailed } from '../core/failure.ts';
import type { Log } from '../core/log.ts';
import { describeConnectionError } from '../core/network/explain.ts';
import { requestStatus } from '../core/network/http.ts';
import type { AuditHead } from '../core/store/audit-chain.ts';
import type { AuditAnchor } from '../core/store/audit-check.ts';
import type { Store } from '../core/store/store.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { describeFileError } from '../core/text/file-problem.ts';
import type { Notices } from '../messages/notices.ts';
import type { Outbox } from '../messages/outbox.ts';
import { placeOfChannelSetting } from '../messages/places.ts';

/** Anchors say outside the store where the audit ends, so that nobody can remove its last records unnoticed. */

const TIMEOUT_MS = toMs(10);
/** An anchor that could not be written is tried again after this time. */
const RETRY_MS = toMs(MINUTE);

export interface AuditAnchorsParts {
  readonly config: Pick<Config, 'audit' | 'clusters'>;
  readonly store: Pick<Store, 'auditHead' | 'auditFrom' | 'setting' | 'saveSetting'>;
  readonly outbox: Pick<Outbox, 'show'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly clock: Clock;
  readonly log: Log;
}

interface Target {
  /** The name is shown to people and stored, so it holds no secret. */
  readonly name: string;
  write(head: AuditHead, at: number): Promise<void>;
}

export class AuditAnchors {
  readonly #parts: AuditAnchorsParts;
  readonly #file: Target | undefined;
  readonly #targets: readonly Target[];
  readonly #stop = new AbortController();
  /** Aborting this ends the pause of the loop. */
  #wake = new AbortController();
  /** Each target has its own due time, since one that fails must neither hold up nor hasten the others. */
  readonly #dueAt = new Map<Target, number>();
  /** For each target that is failing, this holds the audit's last record number at its first failure. */
  readonly #failing = new Map<string, number>();
  #loop: Promise<void> | undefined;

  constructor(parts: AuditAnchorsParts) {
    this.#parts = parts;
    const { anchor } = parts.config.audit;
    this.#file = anchor.file === undefined ? undefined : fileTarget(anchor.file);
    const targets: Target[] = [];
    if (this.#file) targets.push(this.#file);
    if (anchor.webhook) targets.push(webhookTarget(anchor.webhook));
    if (anchor.chat) targets.push(chatTarget(placeOfChannelSetting(anchor.chat), parts.outbox));
    this.#targets = targets;
  }

  start(): void {
    if (this.#targets.length > 0) this.#loop = this.#run();
  }

  /** A decision must not be cut off the audit, so it is anchored in the file at once. Messages so often would be noise. */
  anchorNow(): void {
    this.#wake.abort();
  }

  /** Stopping writes one last anchor. */
  async stop(): Promise<void> {
    this.#stop.abort();
    if (!this.#loop) return;
    await this.#loop;
    await this.#tryOrWarn(() => this.#write(this.#targets));
  }

  /** Writes an anchor to each of these targets that does not have the current head yet. */
  async #write(targets: readonly Target[]): Promise<void> {
    const { clock, config, store } = this.#parts;
    const now = clock.now();
    for (const target of targets) this.#dueAt.set(target, now + RETRY_MS);
    const head = await store.auditHead();
    for (const target of targets) {
      const key = `anchored/${target.name}`;
      const isNew = (await store.setting(key)) !== `${head.seq}:${head.hash}`;
      try {
        if (isNew) {
          await target.write(head, clock.now());
          await store.saveSetting(key, `${head.seq}:${head.hash}`);
          await this.#recordSuccess(target);
        }
        this.#dueAt.set(target, now + toMs(config.audit.anchor.every));
      } catch (error) {
        await this.#recordFailure(target, head, error as Error);
      }
    }
  }

  async #run(): Promise<void> {
    const { clock } = this.#parts;
    await this.#tryOrWarn(() => this.#compareWithLastAnchor());
    const longestMs = Math.max(RETRY_MS, toMs(this.#parts.config.audit.anchor.every));
    const dueAt = (target: Target) => {
      const at = this.#dueAt.get(target) ?? 0;
      // A time beyond the longest pause means that the clock was set back.
      return at - clock.now() > longestMs ? clock.now() : at;
    };
    while (!this.#stop.signal.aborted) {
      const due = this.#targets.filter((target) => dueAt(target) <= clock.now());
      if (due.length > 0) await this.#tryOrWarn(() => this.#write(due));
      const next = Math.min(...this.#targets.map(dueAt));
      await clock.wait(next - clock.now(), AbortSignal.any([this.#stop.signal, this.#wake.signal]));
      if (!this.#wake.signal.aborted) continue;
      this.#wake = new AbortController();
      if (this.#file && !this.#failing.has(this.#file.name)) this.#dueAt.set(this.#file, clock.now());
    }
  }

  /** If the store does not answer, the journal ends the bot. Here the work is only tried again. */
  async #tryOrWarn(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#parts.log.warn({ error: String(error) }, 'the audit anchor was not written; it is tried again');
    }
  }

  /** Whether the file has anchored records that the store lacks. A file that cannot be read is logged by {@link start}. */
  async isAheadOfStore(): Promise<boolean> {
    const { file } = this.#parts.config.audit.anchor;
    const anchor = file === undefined ? undefined : await unlessFailed(async () => readAuditAnchors(file).at(-1));
    return anchor !== undefined && anchor.seq > (await this.#parts.store.auditHead()).seq;
  }

  /** The store may have been cut or exchanged while the bot was down. */
  async #compareWithLastAnchor(): Promise<void> {
    const { file } = this.#parts.config.audit.anchor;
    if (file === undefined || !existsSync(file)) return;
    const anchor = readAuditAnchors(file).at(-1);
    if (!anchor) return;
    const [entry] = await this.#parts.store.auditFrom(anchor.seq - 1, 1);
    if (entry?.seq === anchor.seq && entry.hash === anchor.hash) return;
    this.#parts.log.error(
      { seq: anchor.seq, file },
      'the audit does not match its last anchor: records were removed or changed',
    );
    await this.#postNotice(`cut/${anchor.seq}`, 'Audit CHANGED: records are missing or different', [
      `Record ${anchor.seq} in the store does not match its anchor in ${file}.`,
      'If you restored a backup, this is expected: move that file away, and the bot starts a new one.',
      cardText`Otherwise somebody changed the store. Next: run ${asCode('bascule audit verify')} on the machine of the bot`,
    ]);
  }

  async #recordFailure(target: Target, head: AuditHead, error: Error): Promise<void> {
    const why = describeConnectionError(error) ?? (error as NodeJS.ErrnoException).code ?? error.message;
    this.#parts.log.warn({ target: target.name, why }, 'the audit anchor was not written; it is tried again');
    if (this.#failing.has(target.name)) return;
    this.#failing.set(target.name, head.seq);
    await this.#postNotice(`${target.name}/${head.seq}`, 'Audit anchor NOT written', [
      `${target.name}: ${why}`,
      'Until it is, nobody can prove that the newest audit records are complete. The bot tries again every minute.',
    ]);
  }

  async #recordSuccess({ name }: Target): Promise<void> {
    const since = this.#failing.get(name);
    if (since === undefined) return;
    this.#failing.delete(name);
    await this.#postNotice(`${name}/${since}`, 'Resolved: audit anchors are written again', [name], 'good');
  }

  /** The audit covers all clusters, so the notice goes where the alerts of the first cluster with a channel go. */
  async #postNotice(key: string, title: string, lines: readonly CardText[], tone: 'bad' | 'good' = 'bad') {
    const { clusters } = this.#parts.config;
    const withChannel = Object.entries(clusters).find(
      ([, { alerts, channels }]) => alerts.length + channels.length > 0,
    );
    if (!withChannel) return;
    const [cluster] = withChannel;
    await this.#parts.notices.post(cluster, { key: `anchor/${key}`, card: { title, tone, lines } });
  }
}

/** The file is only ever appended to. Each line is an anchor such as `2026-12-17T03:00:00.000Z 1234:<hash>`. */
function fileTarget(path: string): Target {
  return {
    name: `file ${path}`,
    async write({ seq, hash }, at) {
      const file = await open(path, 'a', 0o600);
      try {
        await file.write(`${new Date(at).toISOString()} ${seq}:${hash}\n`);
        await file.datasync();
      } finally {
        await file.close();
      }
    },
  };
}

/** The request is signed as GitHub signs its webhooks: `X-Bascule-Signature: sha256=<hmac of the body>`. */
function webhookTarget({ url, secret }: { readonly url: string; readonly secret: string }): Target {
  return {
    name: `webhook ${new URL(url).host}`,
    async write({ seq, hash }, at) {
      const payload = JSON.stringify({ at: new Date(at).toISOString(), head: `${seq}:${hash}` });
      const status = await requestStatus(url, {
        method: 'POST',
        headers: {
          'content-type': 'application/json',
          'x-bascule-signature': `sha256=${createHmac('sha256', secret).update(payload).digest('hex')}`,
        },
        body: payload,
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      if (status >= 300) throw new Error(`it answered ${status}`);
    },
  };
}

/** The outbox sees to it that the message arrives. */
function chatTarget(place: ChatPlace, outbox: Pick<Outbox, 'show'>): Target {
  return {
    name: `${place.platform} ${place.channel}`,
    async write({ seq, hash }) {
      const lines = [
        cardText`It proves that no earlier record is missing. To check: ${asCode('bascule audit verify --head')} and this line`,
      ];
      await outbox.show(`anchor/${seq}`, place, {
        title: 'Audit anchor',
        tone: 'plain',
        lines,
        code: [`${seq}:${hash}`],
      });
    },
  };
}

const HEAD_PATTERN = /^([1-9]\d{0,14}):([0-9a-f]{64})$/;

/** Parses `SEQ:HASH`, as messages and webhooks have it. `from` names its source for people. */
export function parseAuditAnchor(text: string, from: string): AuditAnchor {
  const [, seq, hash] = HEAD_PATTERN.exec(text.trim()) ?? [];
  if (seq !== undefined && hash !== undefined) return { seq: Number(seq), hash, from };
  return fail('bad-input', {
    what: 'The audit was not checked',
    why: `${from}: ${text.slice(0, 80)} is not an anchor`,
    next: 'copy it whole: a number, a colon and 64 hexadecimal digits',
  });
}

/** Returns the anchors in the order of writing. Throws Failed for a file that cannot be read or holds something else. */
export function readAuditAnchors(path: string): readonly AuditAnchor[] {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    return fail('not-found', {
      what: 'The audit was not checked',
      why: describeFileError(path, error),
      next: 'correct its path: audit.anchor.file in the config, or --anchor',
    });
  }
  // A last line without an end was cut off by a crash while it was written.
  const lines = text.split('\n').slice(0, -1);
  return lines.filter(Boolean).map((line) => {
    const [at = '', head = ''] = line.split(' ');
    return parseAuditAnchor(head, `${path}, ${at}`);
  });
}
