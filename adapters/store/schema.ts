/**
 * The tables of both databases. Columns named `…_json` hold JSON, and times are epoch milliseconds. The names
 * are released and stay, also where the code has come to use another word.
 */
export interface Tables {
  requests: {
    id: string;
    state: string;
    cluster: string;
    command: string;
    action: string;
    risk: string;
    options_json: string;
    requester: string;
    actor_json: string;
    place_json: string;
    plan_json: string;
    fingerprint: string;
    created_at: number;
    expires_at: number;
    approved_at: number | null;
    started_at: number | null;
    ended_at: number | null;
    note: string;
    left_json: string;
    stop_asked: number;
  };
  votes: {
    request: string;
    person: string;
    kind: string;
    fingerprint: string;
    actor_json: string;
    place_json: string;
    roles_json: string;
    typed: number;
    reason: string;
    at: number;
    factor: number;
  };
  request_counts: { cluster: string; command: string; state: string; count: number };
  vote_counts: { kind: string; count: number };
  used_codes: { person: string; step: number };
  code_tries: { account: string; person: string; tries: number; locked_until: number };
  /** Only older versions wrote `typed`. Today, what must be typed is worked out when the button is pressed. */
  buttons: { ref: string; request: string; verb: string; fingerprint: string; typed: string | null };
  /** A slot is a name that a request has reserved, or a lock that it holds. */
  slots: { name: string; request: string };
  steps: {
    request: string;
    n: number;
    name: string;
    says: string;
    state: string;
    upid: string | null;
    started_at: number | null;
    ended_at: number | null;
    note: string;
    sent: number;
    ours: number;
    result_json: string | null;
  };
  messages: {
    key: string;
    place_json: string;
    card_json: string;
    version: number;
    delivered: number;
    posted_json: string | null;
    sending: number;
    at: number;
  };
  deliveries: { id: string; at: number };
  audit: {
    seq: number;
    at: number;
    id: string;
    kind: string;
    who: string;
    body_json: string;
    previous: string;
    hash: string;
    seal: string;
    action: string | null;
    guest: string | null;
  };
  /** This table and `leader` have a single row. Its key `one` is 1 here, and 9 there (see format-9/). */
  audit_head: { one: number; seq: number; hash: string; seal: string };
  settings: { name: string; value: string };
  leader: { one: number; epoch: number };
  members: { id: number; cluster_names_json: string };
  owners: { cluster: string; member: number; pulse_json: string; guests_json: string; edition: number };
  letters: { id: string; seq: number; reader: 'leader' | 'owner'; cluster: string; topic: string; body_json: string };
  /** The kept records. */
  books: { shelf: string; key: string; value_json: string; run: string; at: number };
  offers: { ref: string; notice: string; cluster: string; command: string; options_json: string; at: number };
  schedules: { name: string; due: number };
  /** What monitoring remembers of a cluster; `untaken_json` holds the news that is not posted yet. */
  watch_memory: { cluster: string; at: number; memory_json: string; untaken_json: string };
  /** These webhooks came to a process that does not lead, and wait for the leader. */
  hints: { key: string; at: number; observation_json: string };
  incidents: {
    id: string;
    cluster: string;
    state: string;
    opened_at: number;
    changed_at: number;
    incident_json: string;
  };
}

/** Makes a text storable in both databases: PostgreSQL takes no NUL, and UTF-8 has no lone surrogates. */
export function storableText(value: string): string {
  return value.toWellFormed().replaceAll('\0', '\ufffd');
}
