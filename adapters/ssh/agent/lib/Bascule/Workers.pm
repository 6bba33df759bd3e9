package Bascule::Workers;

# Worker processes, so that one job that hangs holds up no other.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Errno ();
use Fcntl qw(LOCK_EX LOCK_NB O_CREAT O_NOFOLLOW O_RDWR O_WRONLY);
use IO::Select ();
use JSON::PP ();
use POSIX ();
use Time::HiRes ();

use Bascule::Answers qw(encode fault is_fault unreadable);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(bytes_of);
use Bascule::Settings qw($LOCKS);

our @EXPORT_OK = qw(run_in_workers);

# A worker process keeps its pipe and its lock here.
my @APART;

# Runs each of {name => sub} in its own process, and returns {name => {state, facts or why}} within the seconds given. A
# process that touches dead storage may hang where no signal reaches it. It is then abandoned and keeps the lock on its
# name, so repeating the question never adds a second one.
sub run_in_workers {
    my ($work, $seconds) = @_;
    my $end = Time::HiRes::time() + $seconds;
    my (%pipe, %text);
    for my $name (sort keys %{$work}) {
        pipe my $reader, my $writer or unreadable("no pipe: $!");
        my $child = fork // unreadable("no new process: $!");
        if (!$child) {
            close $_ or next for @APART, $reader, values %pipe;
            POSIX::_exit(eval { run_worker($name, $work->{$name}, $writer, $end) } ? 0 : 1);
        }
        ($pipe{$name}, $text{$reader}) = ($reader, '');
    }
    my $open = IO::Select->new(values %pipe);
    while ($open->count && (my $rest = $end - Time::HiRes::time()) > 0) {
        for my $reader ($open->can_read($rest)) {
            $open->remove($reader) if !sysread $reader, $text{$reader}, 65_536, length $text{$reader};
        }
    }
    my %answers;
    for my $name (keys %pipe) {
        $answers{$name} = $open->exists($pipe{$name}) ? { state => 'hangs', why => "no answer within $seconds s" }
          : eval { JSON::PP->new->decode($text{ $pipe{$name} }) } || { state => 'failed', why => 'it ended without an answer' };
    }
    return \%answers;
}

sub run_worker {
    my ($name, $work, $writer, $end) = @_;
    # SSH stays connected as long as any process holds its pipes.
    POSIX::setsid();
    sysopen my $nothing, '/dev/null', O_RDWR or return 0;
    POSIX::dup2(fileno $nothing, $_) for 0 .. 2;
    my $facts = eval { @APART = ($writer, lock_worker_name($name, $end)); $work->() };
    my $error = is_fault($@) ? $@ : { kind => 'internal', why => 'it has a form that Bascule does not know' };
    my $state = { 'not-found' => 'absent', 'in-doubt' => 'hangs' }->{ $error->{kind} } // 'failed';
    print {$writer} encode(defined $facts ? { state => 'ok', facts => $facts } : { state => $state, why => $error->{why} }) or return 0;
    return close $writer;
}

sub lock_worker_name {
    my ($name, $end) = @_;
    my ($digest) = Digest::SHA::sha256_hex(bytes_of($name)) =~ /\A([0-9a-f]{16})/x;
    mkdir $LOCKS, oct 700 or $!{EEXIST} or unreadable("$LOCKS: $!");
    sysopen my $lock, "$LOCKS/question-$digest", O_WRONLY | O_CREAT | O_NOFOLLOW, oct 600 or unreadable("$LOCKS: $!");
    while (!flock $lock, LOCK_EX | LOCK_NB) {
        fault('in-doubt', 'nothing was read', 'it still hangs', 'try again') if Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.05);
    }
    return $lock;
}

1;
