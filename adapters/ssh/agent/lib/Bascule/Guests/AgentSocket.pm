package Bascule::Guests::AgentSocket;

# Speaks QEMU's guest agent protocol on the socket that qm uses too. Each start of qm first loads all of Proxmox, which
# takes about a second. The guest writes all that is read here, so every read has a limit of bytes and of time.

use strict;
use warnings;
use utf8;

use Errno ();
use IO::Handle ();
use IO::Select ();
use JSON::PP ();
use Socket ();
use Time::HiRes ();

use Bascule::Exporter qw(import);
use Bascule::Fields qw(bytes_of);
use Bascule::Settings qw($VM_PIDS);

our @EXPORT_OK = qw(ask_on_socket open_agent_socket);

# These are seconds. Proxmox waits as long for a ping, and goes without its freeze if that gets no answer.
our $AGENT_PING_WAIT   = 3;
our $AGENT_ANSWER_WAIT = 10;

# Returns nothing if nobody listens. Otherwise the result is for ask_on_socket, and has a `handle` if the agent has just
# answered. QEMU serves one client at a time, and a backup needs the agent too, so the caller must soon drop it.
sub open_agent_socket {
    my ($vmid) = @_;
    my $first = greet_agent($vmid) or return;
    # The socket may have been serving another client. Between two tries it is free for those that wait.
    return $first->{handle} ? $first : greet_agent($vmid);
}

sub greet_agent {
    my ($vmid) = @_;
    my $end = Time::HiRes::time() + $AGENT_PING_WAIT;
    socket my $socket, Socket::AF_UNIX(), Socket::SOCK_STREAM(), 0 or return;
    $socket->blocking(0);
    while (!connect $socket, Socket::pack_sockaddr_un("$VM_PIDS/$vmid.qga")) {
        # With EAGAIN, the queue of waiting clients is full.
        return if !$!{EAGAIN};
        return {} if Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.1);
    }
    # Answers to an earlier client may come first. If ours come late, Proxmox skips them in turn, provided that they are
    # two lines, and the id is lower than its own.
    my $id       = 1 + int rand 9999;
    my $greeting = agent_request('sync-delimited', { id => $id + 0 }) . agent_request('ping', {});
    my $synced   = qr/\xff[{][ ]?"return":[ ]?$id[ ]?[}]\r?\n[^\n\xff]*\n\z/x;
    return exchange_on_socket($socket, $greeting, $synced, $end - Time::HiRes::time(), 65_536)->{text} ? { handle => $socket } : {};
}

# Returns what command does for qm, but with the agent's result in `answer`, or its refusal in `error`. After a failure
# the connection is useless.
sub ask_on_socket {
    my ($socket, $name, $arguments, $limit) = @_;
    my %failed = (code => undef, out => '', err => '');
    # These are the words of qm for a ping that gets no answer.
    return { %failed, code => 1, err => 'QEMU guest agent is not running' } if !$socket->{handle};
    my $read = exchange_on_socket($socket->{handle}, agent_request($name, $arguments), qr/\n\z/x, $AGENT_ANSWER_WAIT, $limit);
    return { %failed, cut => 1 } if $read->{cut};
    my $reply = eval { JSON::PP->new->utf8->max_depth(9)->decode($read->{text} // '') };
    $reply = {} if ref $reply ne 'HASH';
    return { code => 0, out => '', err => '', answer => $reply->{return} } if defined $reply->{return};
    my $refusal = ref $reply->{error} eq 'HASH' && $reply->{error}{desc};
    return { %failed, code => 1, error => $reply->{error}, err => 'Agent error: ' . bytes_of("$refusal") } if $refusal;
    return { %failed, lost => "its guest agent gave no readable answer to guest-$name" };
}

sub agent_request {
    my ($name, $arguments) = @_;
    return JSON::PP->new->utf8->encode({ execute => "guest-$name", arguments => $arguments }) . "\n";
}

# Returns {text} once all is sent and what has come back matches $whole, {cut} if that is too much, or else {}.
sub exchange_on_socket {
    my ($socket, $unsent, $whole, $wait, $limit) = @_;
    my $end    = Time::HiRes::time() + $wait;
    my $select = IO::Select->new($socket);
    my $text   = '';
    local $SIG{PIPE} = 'IGNORE';
    while ((my $left = $end - Time::HiRes::time()) > 0) {
        my ($readable) = IO::Select->select($select, length $unsent ? $select : undef, undef, $left) or next;
        my $bytes = @{$readable} ? sysread $socket, $text, 65_536, length $text : syswrite $socket, $unsent, 65_536;
        next if !defined $bytes && ($!{EAGAIN} || $!{EINTR});
        last if !$bytes;
        substr $unsent, 0, $bytes, '' if !@{$readable};
        return { cut  => 1 }     if length $text > $limit;
        return { text => $text } if $unsent eq '' && $text =~ $whole;
    }
    return {};
}

1;
