import tls from 'node:tls';

// Every world opens dozens of TLS connections. The post-quantum key that each would offer costs several times as much
// as this one. The bots that the system tests start keep Node's default.
tls.DEFAULT_ECDH_CURVE = 'X25519';
