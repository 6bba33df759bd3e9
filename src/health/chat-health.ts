import type { BasicParts } from '../config/basic-parts.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Chat, ChatFindings, ChatPlace, Platform } from '../core/chat/chat.ts';
import { isChatService, PLATFORMS } from '../core/chat/platforms.ts';
import { plainFailure } from '../core/failure.ts';
import type { DoctorFinding } from '../core/site/doctor-finding.ts';
import type { DeliveryFailures } from '../messages/delivery-failures.ts';
import { substitutesOf } from '../messages/pick-other-channel.ts';
import { alertPlaces, channelPlace, isDirectMessage, placeKey, placeOfChannelSetting } from '../messages/places.ts';

export interface ChatHealthParts extends Pick<BasicParts, 'config' | 'chats' | 'clock'> {
  readonly failures: Pick<DeliveryFailures, 'blockedAt' | 'refusalAt' | 'hasGivenUpAt'>;
}

/** While nothing is refused, a platform is asked only this often. */
const EXAMINE_EVERY_MS = toMs(15 * MINUTE);

const includes = (places: readonly ChatPlace[], place: ChatPlace) => places.map(placeKey).includes(placeKey(place));

/**
 * Knows whether the bot is heard. It needs both what `doctor` finds and what became of real posts: the first shows an
 * archived channel before an alert is due, and only the second shows a rule of the workspace.
 */
export class ChatHealth {
  readonly #parts: ChatHealthParts;
  readonly #examined = new Map<Platform, ChatFindings & { readonly at: number }>();

  constructor(parts: ChatHealthParts) {
    this.#parts = parts;
  }

  /** The heartbeat stops if alerts cannot be delivered: every alert channel, or a substitute for it, must work. */
  get isHeard(): boolean {
    const { config } = this.#parts;
    return !Object.keys(config.clusters).some((name) =>
      alertPlaces(config, name).some((place) => this.#isUnheard(place)),
    );
  }

  async look(): Promise<DoctorFinding[]> {
    const { chats } = this.#parts;
    await Promise.all(chats.map((chat) => this.#examineIfDue(chat)));
    return chats.flatMap((chat) => {
      const examined = this.#examined.get(chat.platform);
      if (!examined) return [];
      const channels = this.#placesOn(chat).map((place) => this.#channelFinding(place, examined));
      return [this.#tokenFinding(chat, examined), connectionFinding(chat, examined), ...channels];
    });
  }

  async #examineIfDue(chat: Chat): Promise<void> {
    const at = this.#parts.clock.now();
    const last = this.#examined.get(chat.platform);
    const places = this.#placesOn(chat);
    const isCalm =
      last?.token.state === 'ok' && !chat.connectionFailure?.() && places.every((place) => this.#works(place));
    if (isCalm && Math.abs(at - last.at) < EXAMINE_EVERY_MS) return;
    const found = await chat.examine?.(places.filter((place) => !isDirectMessage(place)).map(({ channel }) => channel));
    if (found) this.#examined.set(chat.platform, { ...found, at });
  }

  #placesOf(cluster: string): readonly ChatPlace[] {
    const { config } = this.#parts;
    const { channels = [], approvals } = config.clusters[cluster] ?? {};
    const shownIn = approvals?.shownIn?.map(placeOfChannelSetting) ?? [];
    return [...alertPlaces(config, cluster), ...channels.map((channel) => channelPlace(channel, config)), ...shownIn];
  }

  #placesOn({ platform }: Chat): readonly ChatPlace[] {
    const { audit, clusters } = this.#parts.config;
    const places = Object.keys(clusters).flatMap((cluster) => this.#placesOf(cluster));
    if (audit.anchor.chat) places.push(placeOfChannelSetting(audit.anchor.chat));
    const channels = new Set(places.filter((place) => place.platform === platform).map(({ channel }) => channel));
    return [...channels].map((channel) => ({ platform, channel }));
  }

  #whyClosed(place: ChatPlace): Pick<DoctorFinding, 'says' | 'remedy'> | undefined {
    const { token, channels } = this.#examined.get(place.platform) ?? {};
    const found = [token, channels?.get(place.channel)].find((finding) => finding?.blocksPosts);
    const refusal = this.#parts.failures.refusalAt(place);
    return found ?? (refusal && { says: plainFailure(refusal).why, remedy: refusal.next });
  }

  #works(place: ChatPlace): boolean {
    const { clock, config, failures } = this.#parts;
    const isStuck = failures.blockedAt(place).some(({ since }) => clock.now() - since >= toMs(config.undelivered));
    return !isStuck && !this.#whyClosed(place);
  }

  #isUnheard(place: ChatPlace): boolean {
    return !this.#works(place) && !substitutesOf(this.#parts.config, place).some((other) => this.#works(other));
  }

  /** Says what it means that these channels take no posts, and who can still be reached about it. */
  #consequences(closed: readonly ChatPlace[]) {
    const { config } = this.#parts;
    const clusters = Object.keys(config.clusters);
    const closedOf = (name: string) => alertPlaces(config, name).filter((place) => includes(closed, place));
    const unheard = clusters.find((name) => closedOf(name).some((place) => this.#isUnheard(place)));
    if (unheard !== undefined) {
      const lines = ['The alerts that belong there reach no channel. They are posted when it works again.'];
      return { cluster: unheard, severity: 'critical', lines, alsoAt: this.#lastResorts(unheard) } as const;
    }
    const cluster = clusters.find((name) => closedOf(name).length > 0);
    if (cluster === undefined) return { severity: 'warning' } as const;
    return { cluster, severity: 'error', lines: ['Its alerts go to another alert channel, with a delay.'] } as const;
  }

  /** Picks a channel that works, if possible of that cluster, or else the direct messages of the admins. */
  #lastResorts(cluster: string): readonly ChatPlace[] {
    const { chats, config } = this.#parts;
    const all = chats.flatMap((chat) => this.#placesOn(chat));
    const channel = [...this.#placesOf(cluster), ...all].find((place) => includes(all, place) && this.#works(place));
    if (channel) return [channel];
    const admins = Object.values(config.people).filter(({ roles }) => roles.includes('admin'));
    return chats
      .map(({ platform }) => platform)
      .filter(isChatService)
      .flatMap((platform) => admins.map((admin) => ({ platform, channel: admin[platform] ?? '' })))
      .filter((place) => isDirectMessage(place) && this.#works(place));
  }

  #tokenFinding(chat: Chat, { token }: ChatFindings): DoctorFinding {
    if (!token.blocksPosts) return { ...token, state: token.state === 'ok' ? 'ok' : 'unknown' };
    const { name } = PLATFORMS[chat.platform];
    const titles = {
      title: `${name} REFUSES the token of Bascule`,
      over: `${name} accepts the token of Bascule again`,
    };
    return { ...token, alert: { ...titles, ...this.#consequences(this.#placesOn(chat)) } };
  }

  #channelFinding(place: ChatPlace, { token, channels }: ChatFindings): DoctorFinding {
    const about = `${PLATFORMS[place.platform].name} channel ${place.channel}`;
    if (token.state !== 'ok' || channels.get(place.channel)?.isOutage)
      return { about, state: 'unknown', says: 'the platform cannot be asked' };
    const closed = this.#whyClosed(place);
    // That nothing is tried there any more does not show that the channel works.
    if (!closed && this.#parts.failures.hasGivenUpAt(place))
      return { about, state: 'warning', says: 'a post was given up' };
    if (!closed) return { about, state: 'ok', says: 'it takes posts' };
    const titles = { title: `Bascule CANNOT POST in ${about}`, over: `Bascule can post in ${about} again` };
    return { ...closed, about, state: 'wrong', alert: { ...titles, ...this.#consequences([place]) } };
  }
}

/** Posts may work while nothing comes in, as with a revoked app token. An outage of the whole platform is no alert. */
function connectionFinding(chat: Chat, { token }: ChatFindings): DoctorFinding {
  const { name } = PLATFORMS[chat.platform];
  const about = `${name}: connection`;
  const lost = chat.connectionFailure?.();
  if (!lost) return { about, state: 'ok', says: 'commands arrive' };
  if (token.state !== 'ok') return { about, state: 'unknown', says: plainFailure(lost).why };
  const titles = { title: `Bascule gets NO COMMANDS from ${name}`, over: `Bascule gets commands from ${name} again` };
  const alert = { ...titles, severity: 'error', after: 5 * MINUTE } as const;
  return { about, state: 'wrong', says: plainFailure(lost).why, remedy: lost.next, alert };
}
