import { createHash } from 'node:crypto';
import type { Card, CardFile } from '../../src/core/card.ts';
import type { Posted } from '../../src/core/chat.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import type { SlackApi } from './api.ts';
import { httpPost } from './http-post.ts';
import { type Log, reasonOf } from './log.ts';

const TRIES = 3;
const PAUSE_MS = 1_000;
const TIMEOUT_MS = 30_000;
const REMEMBERED = 1_000;

export type Attach = (posted: Posted, card: Card) => Promise<void>;

/**
 * Puts the files of a card into its thread, since Slack attaches none to a message with blocks. Never throws: the card
 * stands, and where its files cannot, the thread says why.
 */
export function attacher(api: SlackApi, log: Log): Attach {
  /** By message: which files it has, so that an edit of the card alone brings none again. */
  const attached = new Map<string, string>();

  return async (posted, { files = [] }) => {
    if (files.length === 0) return;
    const message = `${posted.channel} ${posted.message}`;
    const mark = createHash('sha256').update(JSON.stringify(files)).digest('hex');
    if (attached.get(message) === mark) return;
    attached.set(message, mark);
    if (attached.size > REMEMBERED) attached.delete(attached.keys().next().value!);
    const thread = { channel: posted.channel, thread_ts: posted.thread ?? posted.message };
    try {
      const ids = await Promise.all(files.map((file) => upload(api, file)));
      // Not repeated: after a lost answer the files may be there.
      await api.patient('files.completeUploadExternal', {
        files: files.map(({ name }, n) => ({ id: ids[n], title: name })),
        channel_id: thread.channel,
        thread_ts: thread.thread_ts,
      });
    } catch (error) {
      log({ level: 'warn', says: 'the files of a message were not attached', reason: reasonOf(error) });
      const { why, next } = error instanceof Failed ? error.failure : { why: reasonOf(error), next: 'ask again' };
      const text = `Files are MISSING here: ${files.map(({ name }) => name).join(', ')}. ${why}. Next: ${next}`;
      const blocks = [{ type: 'section', text: { type: 'plain_text', text, emoji: false } }];
      await api
        .patient('chat.postMessage', { ...thread, text, blocks, parse: 'none' })
        .catch((again: unknown) =>
          log({ level: 'warn', says: 'nor could its thread say so', reason: reasonOf(again) }),
        );
    }
  };
}

/** Uploaded and shared with nobody yet: a second one after a lost answer is never seen. */
async function patiently<T>(api: SlackApi, work: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await work();
    } catch (error) {
      if (tries === TRIES || !(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
      await api.wait(PAUSE_MS * tries);
    }
  }
}

/** Its id. `alt`: what an image says to whoever cannot see it. */
export const upload = (api: SlackApi, file: Upload): Promise<string> => patiently(api, () => sent(api, file));

type Upload = Omit<CardFile, 'text'> & { readonly text: string | Uint8Array; readonly alt?: string };

async function sent(api: SlackApi, { name, type, text, alt }: Upload): Promise<string> {
  const bytes = Buffer.from(text);
  const place = await api.patient<{ upload_url: string; file_id: string }>('files.getUploadURLExternal', {
    filename: name,
    length: bytes.length,
    ...(alt && { alt_txt: alt }),
  });
  const failed = (why: string, error?: unknown) =>
    fail('unavailable', { what: 'A file was not uploaded', why, next: 'ask again later' }, error);
  const response = await httpPost(place.upload_url, {
    headers: { 'content-type': type },
    body: bytes,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch((error: unknown) => failed(`Slack did not take the file (${reasonOf(error)})`, error));
  return response.ok ? place.file_id : failed(`Slack answered HTTP ${response.status}`);
}
