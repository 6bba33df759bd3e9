package Bascule::Files::Keepers;

# Keepers: processes that may outlive their call.

use strict;
use warnings;
use utf8;

use Fcntl qw(O_RDWR);
use JSON::PP ();
use POSIX ();
use Socket ();

use Bascule::Answers qw(encode is_fault one_line unreadable);
use Bascule::Exporter qw(import);
use Bascule::Files::Mounts qw(handle_of);

our @EXPORT_OK = qw(as_fault start_keeper);

# Runs $work in a session of its own, with a socket to this process. Returns the object that it writes there, plus
# `line`, this end of the socket. A fault before that ends the call.
sub start_keeper {
    my ($work) = @_;
    socketpair my $line, my $its_line, Socket::AF_UNIX(), Socket::SOCK_STREAM(), 0 or unreadable("no socket: $!");
    my $child = fork // unreadable("no new process: $!");
    if (!$child) {
        my $is_done = eval { leave_call($its_line); $work->($its_line); 1 };
        syswrite $its_line, encode({ error => as_fault($@) }) if !$is_done;
        POSIX::_exit(0);
    }
    close $its_line or unreadable("no socket: $!");
    my $said = JSON::PP->new->decode(readline($line) // unreadable('the process that was to open it has ended'));
    die $said->{error} if $said->{error};
    return { %{$said}, line => $line };
}

# Gives up the call's pipes, locks and mounts. Perl still counts their descriptors as open, so they are not closed, but
# lead to /dev/null. Making a handle of one keeps commands from inheriting it.
sub leave_call {
    my ($line) = @_;
    POSIX::setsid();
    sysopen my $nothing, '/dev/null', O_RDWR or unreadable("/dev/null: $!");
    opendir my $open, '/proc/self/fd' or unreadable("/proc/self/fd: $!");
    my %own = map { fileno($_) => 1 } $line, $nothing, $open;
    for my $fd (grep { !$own{$_} } map { /\A([0-9]+)\z/x } readdir $open) {
        POSIX::dup2(fileno $nothing, $fd);
        handle_of($fd) if $fd > 2;
    }
    return;
}

sub as_fault {
    my ($error) = @_;
    return $error if is_fault($error);
    return { kind => 'internal', what => 'the call failed', why => one_line("$error"), next => 'report this' };
}

1;
