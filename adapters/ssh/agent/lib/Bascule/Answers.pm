package Bascule::Answers;

# Failures, and the values and texts that answers are made of.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(%EXIT absent bad_input encode false fault flag is_fault one_line true unreadable visible);

# Each kind of failure has its exit code; 0 is an answer with "ok": true. The kinds are those of Bascule itself.
our %EXIT = (
    'bad-input'    => 2,
    'not-found'    => 3,
    'forbidden'    => 4,
    'conflict'     => 5,
    'unavailable'  => 6,
    'refused'      => 7,
    'changed'      => 8,
    'in-doubt'     => 9,
    'internal'     => 10,
);

# Ends the call with an expected failure. Where the bot must tell failures of one kind apart, $code has a `reason`,
# and perhaps what it is `about`. The sentences are for people only.
sub fault {
    my ($kind, $what, $why, $next, $code) = @_;
    die { kind => $kind, what => $what, why => $why, next => $next, %{ $code // {} } };
}

sub bad_input {
    my ($why, $code) = @_;
    return fault('bad-input', 'nothing was done', $why,
        'update bascule-node on this node; if that does not help, report this', $code);
}

sub is_fault {
    my ($error) = @_;
    return ref $error eq 'HASH' && defined $error->{kind} && exists $EXIT{ $error->{kind} };
}

# Turns bytes from a container or a command into text: UTF-8 if they are valid, otherwise with escapes (\xNN). Control
# characters are always escaped.
sub visible {
    my ($bytes, $limit) = @_;
    return '' if !defined $bytes;
    $limit ||= 2000;
    my $cut = length $bytes > $limit;
    my $text = $cut ? substr $bytes, 0, $limit : $bytes;
    if (!utf8::decode($text)) {
        $text =~ s/([^\x20-\x7e\n\t])/sprintf '\\x%02x', ord $1/gex;
    }
    $text =~ s/([\x00-\x08\x0b-\x1f\x7f-\x9f])/sprintf '\\x%02x', ord $1/gex;
    return $cut ? "$text…" : $text;
}

# Does the same as visible, but gives one short line, as the "why" of a failure needs.
sub one_line {
    my ($bytes) = @_;
    my $text = visible($bytes, 400);
    $text =~ s/\s+/ /gx;
    $text =~ s/\A[ ]|[ ]\z//gx;
    return $text;
}

sub encode {
    my ($answer) = @_;
    return JSON::PP->new->ascii->canonical->encode($answer) . "\n";
}

sub true  { return JSON::PP::true() }
sub false { return JSON::PP::false() }
sub flag  { my ($value) = @_; return $value ? true() : false() }

sub absent     { my ($why) = @_; return fault('not-found',   'nothing was read', $why, 'nothing to do') }
sub unreadable { my ($why) = @_; return fault('unavailable', 'nothing was read', $why, 'try again') }

1;
