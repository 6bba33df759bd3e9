package Bascule::Scripts::Targets;

# Running a script in a container, in a VM or on the node, and doing that once for each run.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(LOCK_EX LOCK_NB LOCK_SH O_CREAT O_EXCL O_NOFOLLOW O_RDONLY O_RDWR O_WRONLY);
use IO::Handle ();
use JSON::PP ();
use MIME::Base64 ();
use POSIX ();

use Bascule::Answers qw(encode fault flag is_fault one_line visible);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Guests::Agent qw($WATCH_OUTPUT reachable_vm through_agent);
use Bascule::Guests::Config qw(local_config);
use Bascule::Guests::Running qw(inside must_run);
use Bascule::Node::Files qw(own_folder read_all replace_file trusted_text);
use Bascule::Settings qw($NODE %PROGRAM $STATE);

our @EXPORT_OK = qw(
    once_for_run output_of_watched permit_name probe_of_run reachable_target run_file shell_in_target watched_script
);

our $WATCH = <<'END_OF_WATCH';
#include watch.sh
END_OF_WATCH

$PROGRAM{sh} = '/bin/sh';

# watch.sh gets this many seconds beyond a script's limit, to end the script and to answer.
our $WATCH_MARGIN = 45;

# Returns {kind (ct, vm or node), vmid, name}. Ends the call unless a script could be started there now.
sub reachable_target {
    my ($args, $what) = @_;
    my ($vmid, $mac) = @{$args}{qw(vmid mac)};
    return { kind => 'node', name => $NODE } if !defined $vmid;
    if (local_config($vmid)) {
        must_run($vmid, $mac);
        return { kind => 'ct', vmid => $vmid, name => "CT $vmid" };
    }
    reachable_vm($vmid, $mac, $what);
    return { kind => 'vm', vmid => $vmid, name => "VM $vmid" };
}

sub shell_in_target {
    my ($target, $words, $opt) = @_;
    return inside($target->{vmid}, ['sh', @{$words}], $opt) if $target->{kind} eq 'ct';
    return through_agent($target->{vmid}, ['/bin/sh', @{$words}], $opt) if $target->{kind} eq 'vm';
    return command('sh', $words, $opt);
}

# A script runs as long as a file of this name exists. So a stop names no process, and needs no room on a disk.
sub permit_name {
    my ($args) = @_;
    return join '+', 'permit', $args->{run}, $args->{vmid} // 'node';
}

# Returns {end (exit, late, flood or stopped), exit, seconds, bytes, tail}. Root in a guest can write all of the answer,
# so only these few words, numbers and 16 KiB are taken from it, and no file of a guest is opened.
sub watched_script {
    my ($target, $script, $values, $seconds, $what) = @_;
    my ($interpreter, $option) = $script =~ /\A\#!([^ \t\n]+)[ \t]*([^\n]*?)[ \t]*(?:\n|\z)/x;
    my $input = join '', scalar(@{$values}) . "\n", map { MIME::Base64::encode_base64($_, '') . "\n" } $interpreter, $option, $script, @{$values};
    my @words = ('-c', $WATCH, 'bascule', $seconds, $target->{permit} // 'permit');
    my $opt   = { stdin => $input, wait => $seconds + $WATCH_MARGIN, limit => $WATCH_OUTPUT };
    my $began = time;
    my $said  = shell_in_target($target, \@words, $opt);
    fault('unavailable', $what, "$target->{name}: " . one_line($1), "check it in $target->{name}") if $said->{out} =~ /\Abascule[ ]unstarted[ ](.*)/xs;
    my ($end, $exit, $bytes, $encoded) = ok($said) ? $said->{out} =~ m{\Abascule[ ](exit|late|flood|stopped)[ ]([0-9]{1,3})[ ]+([0-9]{1,9})\n([A-Za-z0-9+/=\n]*)\z}x : ();
    fault('in-doubt', "the result in $target->{name} is UNKNOWN", 'no result came back: ' . ($said->{lost} // failure_reason({ %{$said}, out => '' })), "check it in $target->{name}")
      if !defined $end;
    my $tail = MIME::Base64::decode_base64($encoded);
    $tail = substr $tail, -16_384 if length $tail > 16_384;
    return { end => $end, exit => $end eq 'exit' ? $exit + 0 : undef, seconds => time - $began, bytes => $bytes + 0, tail => $tail };
}

sub output_of_watched {
    my ($ran) = @_;
    my $is_cut = $ran->{bytes} > length $ran->{tail};
    # Half a character at the cut would make all of the text count as bytes.
    my $tail = $is_cut ? $ran->{tail} =~ s/\A[\x80-\xbf]{1,3}//rx : $ran->{tail};
    return { text => visible($tail, 20_000), bytes => $ran->{bytes} + 0, cut => flag($is_cut) };
}

# Records are kept this many days. Their number is limited, so that no caller can fill the disk with them.
my $RUN_DAYS  = 30;
my $MOST_RUNS = 5000;

sub run_file {
    my ($args, $subject) = @_;
    return "$STATE/runs/" . join '+', $args->{run}, $args->{vmid} // 'node', $subject;
}

sub make_room_for_run {
    my ($what) = @_;
    own_folder($_) for $STATE, "$STATE/runs";
    opendir my $folder, "$STATE/runs" or fault('unavailable', $what, "$STATE/runs cannot be read: $!", 'check the disk of the node');
    my @paths = map { /\A([A-Za-z0-9][A-Za-z0-9._:@+-]*)\z/x ? "$STATE/runs/$1" : () } readdir $folder;
    my @kept = grep { time - ((lstat)[9] // time) < $RUN_DAYS * 86_400 || !unlink } @paths;
    fault('unavailable', $what, "this node has made $MOST_RUNS runs within $RUN_DAYS days", "find out why, then delete old files in $STATE/runs")
      if $MOST_RUNS <= grep { !/[+]end\z/x } @kept;
    return;
}

# Does $work in a process that outlives this call, and returns its answer. FILE says that it was begun, is locked while
# it runs, and FILE+end gets the answer. Both are on the node, where no guest can forge or remove them.
sub once_for_run {
    my ($file, $what, $work) = @_;
    make_room_for_run($what);
    sysopen my $begun, $file, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, oct 600
      or fault($!{EEXIST} ? ('conflict', $what, 'it was already started under this id', 'check it, then start a new run') : ('unavailable', $what, "$file cannot be made: $!", 'check the disk of the node'));
    my ($folder, $reader, $writer);
    my $child = flock($begun, LOCK_EX) && $begun->sync && sysopen($folder, "$STATE/runs", O_RDONLY) && $folder->sync && pipe($reader, $writer) ? fork : undef;
    if (!defined $child) {
        my $why = "it cannot be started: $!";
        unlink $file;
        fault('unavailable', $what, $why, 'try again');
    }
    POSIX::_exit(close($reader) && eval { work_apart($file, $work, $writer) } ? 0 : 1) if !$child;
    close $writer or fault('in-doubt', 'the result is UNKNOWN', "a pipe failed: $!", "look at $file+end");
    my $ended = eval { JSON::PP->new->decode(read_all($reader, 1_048_576, 'the result')) };
    waitpid $child, 0;
    fault('in-doubt', 'the result is UNKNOWN', 'the process that watched it was ended', 'check what it has done') if !$ended;
    return $ended->{answer} // fault(@{ $ended->{error} }{qw(kind what why next)});
}

sub work_apart {
    my ($file, $work, $writer) = @_;
    POSIX::setsid();
    sysopen my $nothing, '/dev/null', O_RDWR or return 0;
    POSIX::dup2(fileno $nothing, $_) for 0 .. 2;
    my $answer = eval { $work->() };
    my $error = is_fault($@) ? $@ : { kind => 'in-doubt', what => 'the result is UNKNOWN', why => one_line("$@"), next => 'report this' };
    my $text = encode($answer ? { answer => $answer } : { error => $error });
    # On a full disk the caller still gets the answer.
    my $is_kept = eval { replace_file("$file+end", $text, oct 600); 1 };
    print {$writer} $text or return 0;
    return close($writer) && $is_kept;
}

# $succeeded says of an answer whether the change worked. The lock is tried first, since the answer is written under it.
sub probe_of_run {
    my ($file, $succeeded) = @_;
    my $begun;
    if (!sysopen $begun, $file, O_RDONLY | O_NOFOLLOW) {
        return { state => 'absent', evidence => 'the node has not begun it' } if $!{ENOENT};
        fault('unavailable', 'nothing was read', "$file cannot be read: $!", 'check the disk of the node');
    }
    my $is_over = flock $begun, LOCK_SH | LOCK_NB;
    my $ended = eval { JSON::PP->new->decode(trusted_text("$file+end", 1_048_576) // '') };
    return { state => 'running', evidence => 'it still runs' } if !$ended && !$is_over;
    return { state => 'unknown', evidence => 'it was begun and left no result: the node may have gone down meanwhile' } if !$ended;
    return { state => $ended->{error}{kind} eq 'in-doubt' ? 'unknown' : 'partial', evidence => $ended->{error}{why} } if $ended->{error};
    return { state => $succeeded->($ended->{answer}) ? 'done' : 'partial', evidence => 'the node has its result', answer => $ended->{answer} };
}

1;
