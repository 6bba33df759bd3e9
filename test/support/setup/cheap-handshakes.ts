import tls from 'node:tls';

// Every world opens dozens of TLS connections, and the post-quantum key that each would offer costs several times as
// much as X25519. TLS 1.2 also needs the curve of the certificate. Bots that the system tests start keep Node's default.
tls.DEFAULT_ECDH_CURVE = 'X25519:prime256v1';
