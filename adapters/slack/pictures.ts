import { createHash } from 'node:crypto';
import type { Card } from '../../src/core/card.ts';
import type { Posted } from '../../src/core/chat.ts';
import { type Draw, type Picture, pictureName } from '../../src/core/picture.ts';
import { cut, visible } from '../../src/core/text/untrusted.ts';
import { refusalOf, type SlackApi } from './api.ts';
import { upload } from './files.ts';
import { ALT_MAX } from './limits.ts';
import { type Log, reasonOf } from './log.ts';
import { refusal } from './refusals.ts';
import { type Rendered, renderCard } from './render.ts';

/** A file can be shown only some seconds after its upload: until then Slack refuses the message (`invalid slack file`). */
const PAUSES_MS = [500, 1_000, 2_000, 4_000, 8_000];
const KEPT = 500;

interface File {
  readonly id: string;
  /** Messages may show it. */
  usable: boolean;
}

/** Pictures of cards as files of Slack, which an image block shows. */
export class SlackPictures {
  readonly #api: SlackApi;
  readonly #log: Log;
  readonly #draw: Draw | undefined;
  readonly #files = new Map<string, Promise<File>>();
  readonly #there = new Map<string, File>();
  /** By message: what it shows, so that a picture that comes late brings back no older card. */
  readonly #newest = new Map<string, Card>();

  constructor(api: SlackApi, log: Log, draw: Draw | undefined) {
    this.#api = api;
    this.#log = log;
    this.#draw = draw;
  }

  /** Of a picture that can be shown by now. */
  fileOf(picture: Picture): string | undefined {
    const file = this.#there.get(hashOf(picture));
    return file?.usable ? file.id : undefined;
  }

  refused(picture: Picture): void {
    const file = this.#there.get(hashOf(picture));
    if (file) file.usable = false;
  }

  /** Edits the picture into its card as soon as Slack can show it. Never throws. */
  async show(posted: Posted, card: Card, update: (posted: Posted, card: Card) => Promise<void>): Promise<void> {
    const message = `${posted.channel} ${posted.message}`;
    this.#newest.delete(message);
    this.#newest.set(message, card);
    if (this.#newest.size > KEPT) this.#newest.delete(this.#newest.keys().next().value!);
    const { picture } = card;
    if (!picture || !this.#draw || this.fileOf(picture) !== undefined) return;
    try {
      const file = await this.#uploaded(picture, this.#draw);
      for (const pause of PAUSES_MS) {
        await this.#api.wait(pause);
        if (this.#newest.get(message) !== card) return;
        file.usable = true;
        await update(posted, card);
        if (file.usable) return;
      }
      this.#log({ level: 'warn', says: 'Slack does not show a picture, its words are shown' });
    } catch (error) {
      this.#giveUp(error);
    }
  }

  /**
   * A private answer cannot be edited, so it waits for its picture. It is false where nothing was sent, and the card is
   * then sent with its words.
   */
  async sendWithPicture(card: Card, send: (message: Rendered) => Promise<unknown>): Promise<boolean> {
    const { picture } = card;
    if (!picture || !this.#draw) return false;
    const file = await this.#uploaded(picture, this.#draw).catch((error: unknown) => this.#giveUp(error));
    if (!file) return false;
    for (const pause of PAUSES_MS.slice(0, -1)) {
      await this.#api.wait(pause);
      try {
        await send(renderCard(card, file.id));
        return true;
      } catch (error) {
        const word = refusalOf(error);
        // Without a refusal nobody knows whether it arrived, and a second one might show it twice.
        if (word === undefined) throw error;
        if (!refusal(word)?.form) return this.#giveUp(error);
      }
    }
    return this.#giveUp(new Error('Slack refused the file'));
  }

  #giveUp(error: unknown): false {
    this.#log({ level: 'warn', says: 'a picture was not shown, its words are', reason: reasonOf(error) });
    return false;
  }

  #uploaded(picture: Picture, draw: Draw): Promise<File> {
    const hash = hashOf(picture);
    const known = this.#files.get(hash);
    if (known) return known;
    const made = this.#upload(picture, draw).then((file) => {
      this.#there.set(hash, file);
      return file;
    });
    this.#files.set(hash, made);
    made.catch(() => this.#files.delete(hash));
    for (const files of [this.#files, this.#there]) if (files.size > KEPT) files.delete(files.keys().next().value!);
    return made;
  }

  /** Shared with nobody by itself: whoever sees the message sees it. */
  async #upload(picture: Picture, draw: Draw): Promise<File> {
    const name = pictureName(picture);
    const alt = cut(visible(picture.alt), ALT_MAX);
    const id = await upload(this.#api, { name, type: 'image/png', text: await draw(picture), alt });
    await this.#api.patient('files.completeUploadExternal', { files: [{ id, title: name }] });
    return { id, usable: false };
  }
}

const hashOf = (picture: Picture): string => createHash('sha256').update(JSON.stringify(picture)).digest('hex');
