package Bascule::Commands;

# Running commands on the node.

use strict;
use warnings;
use utf8;

use Errno ();
use IO::Handle ();
use IO::Select ();
use JSON::PP ();
use POSIX ();
use Time::HiRes ();

use Bascule::Answers qw(absent fault one_line unreadable visible);
use Bascule::Exporter qw(import);
use Bascule::Settings qw($COMMAND_OUTPUT $COMMAND_WAIT %PROGRAM $QUESTION_WAIT);

our @EXPORT_OK = qw($DRY_RUN @WOULD command failure_reason json_output_of ok output_of record_dry_run spawn);

# Runs a program by its argument list, in its own process group, with nothing but a fixed environment.
# opt: stdin (bytes), wait (seconds), limit (bytes of output kept; more ends the command), and two callbacks. `more` returns
# further bytes of standard input: '' if there are none yet, undef at the end. `take` receives standard output instead of
# `out`, and ends the command by returning false. Once the file `permit` is gone, the command's time is up.
# Returns {code (exit code, undef when killed), out, err, late (it timed out), cut (it printed too much)}.
sub command {
    my ($name, $arguments, $opt) = @_;
    my $path = $PROGRAM{$name};
    fault('unavailable', 'nothing was done', "$name is not on this node", "is this a Proxmox VE node? expected $path")
      if !-x $path;
    my @argv = ($path, map { defined $_ ? $_ : fault('internal', 'nothing was done', "an argument of $name is undefined", 'report this') } @{$arguments});
    my ($child, $in, $out, $err) = spawn(@argv);
    my $result = exchange_with_child($child, $in, $out, $err, $opt || {});
    return $result;
}

sub spawn {
    my (@argv) = @_;
    my @pipes = map { pipe(my $reader, my $writer) or fault('unavailable', 'nothing was done', "no pipe: $!", 'try again'); [$reader, $writer] } 1 .. 3;
    my $child = fork;
    fault('unavailable', 'nothing was done', "no new process: $!", 'try again') if !defined $child;
    if (!$child) {
        POSIX::setpgid(0, 0);
        for my $signal (qw(PIPE HUP TERM INT ALRM)) { $SIG{$signal} = 'DEFAULT' }    ## no critic (RequireLocalizedPunctuationVars)
        POSIX::dup2(fileno $pipes[0][0], 0);
        POSIX::dup2(fileno $pipes[1][1], 1);
        POSIX::dup2(fileno $pipes[2][1], 2);
        POSIX::chdir('/');
        # Guests get the CPU first. Linux derives the I/O priority from this nice value: best-effort 6 of 0 to 7.
        setpriority 0, 0, 10;
        # If perl refuses the exec (a tainted argument), this child must not go on as a second copy of the program.
        my $why = eval { no warnings 'exec'; exec { $argv[0] } @argv; 1 } ? "$!" : "$@";    ## no critic (ProhibitNoWarnings)
        POSIX::write(2, $why, length $why);
        POSIX::_exit(126);
    }
    POSIX::setpgid($child, $child);
    close $_ or next for $pipes[0][0], $pipes[1][1], $pipes[2][1];
    return ($child, $pipes[0][1], $pipes[1][0], $pipes[2][0]);
}

# Writes a command's input and reads its output to the end. It does not wait for a leftover process that keeps a pipe open.
sub exchange_with_child {
    my ($child, $in, $out, $err, $opt) = @_;
    my $limit   = $opt->{limit} || $COMMAND_OUTPUT;
    my $end     = Time::HiRes::time() + ($opt->{wait} || $COMMAND_WAIT);
    my $feed    = defined $opt->{stdin} ? $opt->{stdin} : '';
    my $more    = $opt->{more};
    my %result  = (code => undef, out => '', err => '', late => 0, cut => 0);
    my %into    = (fileno($out) => 'out', fileno($err) => 'err');
    my $reading = IO::Select->new($out, $err);
    my $writing = IO::Select->new;
    my $status;
    # When this program is ended from outside (by the time limit in front of sudo), it first ends what it started.
    local $SIG{TERM} = sub { kill 'TERM', -$child; POSIX::_exit(143) };
    $in->blocking(0);
    if (length $feed || $more) { $writing->add($in) }
    else              { close $in or $feed = '' }

    while ($reading->count) {
        my ($readable, $writable) = IO::Select->select($reading, $writing, undef, 0.1);
        for my $pipe (@{ $writable || [] }) {
            if ($more && !length $feed) {
                $feed = $more->() // do { $more = undef; '' };
                next if $more && !length $feed;
            }
            my $sent = syswrite $pipe, $feed, 65_536;
            if (defined $sent) { substr $feed, 0, $sent, '' }
            next if !defined $sent && ($!{EAGAIN} || $!{EINTR});
            if (!defined $sent || !length $feed && !$more) { $writing->remove($pipe); close $pipe or $feed = '' }
        }
        for my $pipe (@{ $readable || [] }) {
            my $kind = $into{ fileno $pipe };
            my $got = sysread $pipe, $result{$kind}, 65_536, length $result{$kind};
            next if !defined $got && ($!{EINTR} || $!{EAGAIN});
            if (!$got) { $reading->remove($pipe) }
            if ($opt->{take} && $kind eq 'out' && length $result{out}) {
                $result{cut} = 1 if !$opt->{take}->($result{out});
                $result{out} = '';
            }
        }
        if ($result{cut} || length($result{out}) + length($result{err}) > $limit) { $result{cut} = 1; last }
        if (Time::HiRes::time() > $end || $opt->{permit} && !-e $opt->{permit}) { $result{late} = 1; last }
        if (!@{ $readable || [] } && !defined $status && waitpid($child, POSIX::WNOHANG()) == $child) {
            $status = $?;
            $end = Time::HiRes::time() + 0.5 if $end > Time::HiRes::time() + 0.5;
            $opt = { %{$opt}, ended => 1 };
        }
    }
    $status = reap_child($child, $result{late} || $result{cut}) if !defined $status;
    kill 'KILL', -$child if $result{late} || $result{cut};
    $result{late} = 0 if $opt->{ended};
    $result{out} = substr $result{out}, 0, $limit;
    $result{err} = substr $result{err}, 0, $limit;
    $result{code} = $status >> 8 if !($status & 127) && !$result{late} && !$result{cut};
    return \%result;
}

# Signals go to the whole process group: killing only pct leaves the command inside the container running.
sub reap_child {
    my ($child, $hurry) = @_;
    kill 'TERM', -$child if $hurry;
    my $patience = Time::HiRes::time() + ($hurry ? 2 : 3600);
    while (Time::HiRes::time() < $patience) {
        return $? if waitpid($child, $hurry ? POSIX::WNOHANG() : 0) == $child;
        Time::HiRes::sleep(0.02);
    }
    kill 'KILL', -$child;
    waitpid $child, 0;
    return $?;
}

# A dry run only records the commands that would change something.
our $DRY_RUN = 0;
our @WOULD;

sub record_dry_run {
    my ($name, $arguments, $opt) = @_;
    push @WOULD, { command => [map { visible($_, 500) } $name, @{$arguments}], stdin => length($opt->{stdin} // '') };
    return { code => 0, out => '', err => '', late => 0, cut => 0 };
}

# Says why a command failed.
sub failure_reason {
    my ($result) = @_;
    return 'it took too long and was ended' if $result->{late};
    return 'it printed too much and was ended' if $result->{cut};
    my $said = one_line($result->{err}) || one_line($result->{out});
    my $code = defined $result->{code} ? "exit code $result->{code}" : 'killed by a signal';
    return $said eq '' ? $code : "$said ($code)";
}

sub ok {
    my ($result) = @_;
    return defined $result->{code} && $result->{code} == 0 && !$result->{late} && !$result->{cut};
}

# Returns a program's standard output. opt is as for command, plus codes: the exit codes that mean success, by default 0.
sub output_of {
    my ($name, $arguments, $opt) = @_;
    absent("$name is not installed") if !-x $PROGRAM{$name};
    my $said = command($name, $arguments, { wait => $QUESTION_WAIT / 2, %{ $opt || {} } });
    fault('in-doubt', 'nothing was read', "$name hangs", 'try again') if $said->{late};
    return $said->{out} if defined $said->{code} && grep { $_ == $said->{code} } @{ $opt->{codes} || [0] };
    return unreadable("$name failed: " . failure_reason({ %{$said}, out => '' }));
}

# The strings in the result stay bytes, as visible and one_line expect.
sub json_output_of {
    my ($name, @how) = @_;
    my $text = output_of($name, @how);
    my $data = eval { JSON::PP->new->decode($text) };
    return ref $data ? $data : unreadable("$name printed no whole JSON");
}

1;
