package Bascule::Call;

# One call: from the request to the answer.

use strict;
use warnings;
use utf8;

use Errno ();
use JSON::PP ();
use POSIX ();
use Time::HiRes ();

use Bascule::Answers qw(%EXIT bad_input encode false fault is_fault one_line true visible);
use Bascule::Commands qw($DRY_RUN @WOULD);
use Bascule::Config::Limits qw(must_allow_change);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_text an_id bytes_of checked_args is_number tainted);
use Bascule::Files::Archive qw($FOLLOWS write_stdout);
use Bascule::Files::Snapshots qw(release_snapshots);
use Bascule::Guests::Config qw($KIND $NOUN allowed_kind);
use Bascule::Locks qw(with_lock);
use Bascule::Log qw(%CALL log_call);
use Bascule::Node::Files qw(read_all);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($CONFIG $REQUEST_DEPTH $REQUEST_LIMIT $REQUEST_WAIT);
use Bascule::Verbs ();

our @EXPORT_OK = qw(main);

# This is true if an archive follows the request. The request then begins with its own length: +LENGTH and a line break.
our $ARCHIVE = 0;

sub request_text {
    local $SIG{ALRM} = sub { bad_input('the request did not end in time') };
    alarm $REQUEST_WAIT;
    my $text = read_exactly(1);
    $ARCHIVE = $text eq '+';
    $text = $ARCHIVE ? read_exactly(read_announced_length()) : $text . read_all(\*STDIN, $REQUEST_LIMIT, 'the request');
    alarm 0;
    bad_input("the request is larger than $REQUEST_LIMIT bytes") if length $text > $REQUEST_LIMIT;
    return $text;
}

sub read_announced_length {
    my $digits = '';
    while (length $digits < 8) {
        my $next = read_exactly(1);
        last if $next !~ /[0-9]/x;
        $digits .= $next;
    }
    bad_input('the length of the request is missing after +') if $digits eq '' || $digits > $REQUEST_LIMIT;
    return $digits;
}

# Never reads more than $length bytes, since what follows belongs to the verb. At the end of the input it returns fewer.
sub read_exactly {
    my ($length) = @_;
    my $bytes = '';
    while (length $bytes < $length) {
        my $got = sysread STDIN, $bytes, $length - length $bytes, length $bytes;
        next if !defined $got && $!{EINTR};
        last if !$got;
    }
    return $bytes;
}

my %REQUEST_KEYS = map { $_ => 1 } qw(v id verb mode args);

# Checks and runs one request. Returns its result, or dies with a fault.
sub handle {
    my ($text) = @_;
    my $request = eval { JSON::PP->new->utf8->max_depth($REQUEST_DEPTH)->decode($text) };
    bad_input('it is not a JSON object') if ref $request ne 'HASH';
    $request = tainted($request, substr $text, 0, 0);
    for my $key (sort keys %{$request}) {
        bad_input('the request has an unknown field: ' . one_line(bytes_of($key))) if !$REQUEST_KEYS{$key};
    }
    bad_input('v is not 1') if !defined $request->{v} || ref $request->{v} || !is_number($request->{v}) || $request->{v} != 1;
    $CALL{id} = an_id('id', $request->{id});
    my $verb = a_text('verb', $request->{verb}, qr/\A([a-z]{2,12}(?:[.][a-z]{2,12}){0,2})\z/x, 'the name of a verb');
    bad_input("there is no verb $verb", { reason => 'unknown-verb' }) if !exists $VERB{$verb};
    $CALL{verb} = $verb;
    my $mode = !exists $request->{mode} ? 'run'
      : a_text('mode', $request->{mode}, qr/\A(run|probe|dry-run|stop)\z/x, 'run, probe, dry-run or stop');
    $CALL{mode} = $mode;
    bad_input('args is not an object') if ref $request->{args} ne 'HASH';
    my $args = checked_args($verb, $VERB{$verb}{args}, $request->{args});
    $CALL{vmid} = $args->{vmid} if defined $args->{vmid};
    $CALL{user} = $args->{user} if defined $args->{user};
    return authorize_and_run($verb, $mode, $args);
}

# The node's own config is checked before the verb reads anything.
sub authorize_and_run {
    my ($verb, $mode, $args) = @_;
    my $config = node_config();
    fault('forbidden', 'nothing was done', "this node does not allow $verb", "add it to verbs in $CONFIG",
        { reason => 'verb-not-allowed' }) if !$config->{verbs}{$verb};
    fault('forbidden', 'nothing was done', "this node does not allow guest $args->{vmid}", "add it to vmids in $CONFIG")
      if defined $args->{vmid} && !may_touch($config, $args->{vmid});
    my $entry = $VERB{$verb};
    local $KIND = allowed_kind($entry, $args->{vmid}, $config);
    local $NOUN = $KIND eq 'VM' ? 'VM' : 'container';
    my $brings = $entry->{archive} && $mode eq 'run';
    bad_input($brings ? "an archive must follow a run of $verb" : "no archive belongs to a $mode of $verb") if !$brings != !$ARCHIVE;
    if ($mode eq 'probe') {
        bad_input("$verb changes nothing, so there is nothing to probe") if !$entry->{probe};
        return $entry->{probe}->($args, $config);
    }
    # A stop takes no lock, since what it stops holds that.
    return $entry->{stop} ? $entry->{stop}->($args) : bad_input("$verb cannot be stopped") if $mode eq 'stop';
    return $entry->{run}->($args, $config) if !$entry->{changes};
    local $DRY_RUN = $mode eq 'dry-run';
    local @WOULD = ();
    my $lock = $entry->{changes} eq 'vmid' ? "ct-$args->{vmid}" : $entry->{changes};
    $lock = $lock->($args) if ref $lock;
    my $result = with_lock($lock, sub {
        must_allow_change($verb, $args->{vmid}, $config);
        return $entry->{run}->($args, $config);
    });
    return $DRY_RUN ? { would => [@WOULD] } : $result;
}

# Runs one request's text; returns (exit code, answer). Never dies.
sub answer {
    my ($text) = @_;
    local %CALL = ();
    my $started = Time::HiRes::time();
    my $result = eval { handle($text) };
    my $error = $@;
    release_snapshots();
    my %answer = (v => 1);
    my $code = 0;
    if (ref $result eq 'HASH') {
        @answer{qw(ok result)} = (true(), $result);
    }
    else {
        if (!is_fault($error)) {
            print {*STDERR} 'bascule-node: ' . visible(ref $error ? 'an odd error' : $error) . "\n";
            $error = { kind => 'internal', what => 'the call failed', why => one_line("$error"), next => 'report this with the line in syslog' };
        }
        @answer{qw(ok error)} = (false(), { %{$error} });
        $code = $EXIT{ $error->{kind} };
    }
    $answer{id} = $CALL{id} if defined $CALL{id};
    log_call($code ? $error->{kind} : 'ok', Time::HiRes::time() - $started);
    return ($code, \%answer);
}

sub main {
    my (@arguments) = @_;
    umask oct 77;
    %ENV = (PATH => '/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL => 'C', LANG => 'C');    ## no critic (RequireLocalizedPunctuationVars)
    $SIG{PIPE} = 'IGNORE';    ## no critic (RequireLocalizedPunctuationVars)
    $SIG{HUP}  = 'IGNORE';    ## no critic (RequireLocalizedPunctuationVars)
    chdir '/' or POSIX::_exit($EXIT{internal});
    my $text = eval { bad_input('it takes no arguments') if @arguments; request_text() };
    my ($code, $answer) = defined $text ? answer($text) : ($EXIT{'bad-input'}, { v => 1, ok => false(), error => is_fault($@) ? $@ : { kind => 'bad-input', what => 'nothing was done', why => one_line("$@"), next => 'try again' } });
    log_call('bad-input', 0) if !defined $text;
    return $code if !write_stdout(encode($answer)) || !$FOLLOWS;
    return $FOLLOWS->() ? 0 : $EXIT{refused};
}

1;
