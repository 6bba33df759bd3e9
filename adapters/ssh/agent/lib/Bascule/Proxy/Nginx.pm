package Bascule::Proxy::Nginx;

# nginx in a container: what it reads, what it serves, and telling it of a change.

use strict;
use warnings;
use utf8;

use Time::HiRes ();

use Bascule::Answers qw(bad_input fault one_line);
use Bascule::Commands qw(failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_text);
use Bascule::Guests::Running qw(inside missing_inside);

our @EXPORT_OK = qw(
    a_domain an_ipv4 must_read_nginx_config nginx_config nginx_failure_reason nginx_workers reload_nginx server_names
    some_aliases statements values_in
);

# A domain may have no wildcard, and its last label must begin with a letter, so that it cannot be an address.
sub a_domain {
    my ($name, $value) = @_;
    my $label = qr/[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?/x;
    return a_text($name, $value, qr/\A(?=.{4,253}\z)((?:$label\.)+(?=[a-z])$label)\z/xs, 'a domain (wiki.example.org)');
}

# These are the further names of a site. Each may begin with `*.`.
sub some_aliases {
    my ($name, $value) = @_;
    bad_input("$name is not a list of 1 to 19 names") if ref $value ne 'ARRAY' || !@{$value} || @{$value} > 19;
    my @aliases;
    for my $place (0 .. $#{$value}) {
        my $alias = a_text("$name\[$place]", $value->[$place], qr/\A(.{1,253})\z/xs, 'a domain (wiki.example.org)');
        my $star = $alias =~ s/\A[*][.]//x ? '*.' : '';
        push @aliases, $star . a_domain("$name\[$place]", $alias);
    }
    return \@aliases;
}

sub an_ipv4 {
    my ($name, $value) = @_;
    my $octet = qr/(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])/x;
    return a_text($name, $value, qr/\A($octet(?:\.$octet){3})\z/x, 'an IPv4 address');
}

# Lists nginx's errors, last first. They read `nginx: [emerg] …`, or have a time and a process number in Debian's build.
sub nginx_errors {
    my ($text) = @_;
    return map { one_line($_) } reverse $text =~ /\[(?:emerg|alert|crit)\]\s(?:[0-9]++\#[0-9]++:\s)?+([^\n]+)/gx;
}

sub nginx_failure_reason {
    my ($said) = @_;
    my ($last) = nginx_errors($said->{err});
    return $last // failure_reason($said);
}

# Returns the output of nginx -T: {said, text, files => {path => text}}. `files` is missing when nginx refuses its
# configuration.
sub nginx_config {
    my ($vmid, $what, $wait) = @_;
    my $said = inside($vmid, ['nginx', '-T'], { wait => $wait // 20 });
    missing_inside($vmid, ['nginx'], $what) if defined $said->{code} && $said->{code} == 127;
    return { said => $said } if !ok($said);
    my (undef, %files) = split m{^\#[ ]configuration[ ]file[ ](/[^\n]+):\n}mx, $said->{out};
    return { said => $said, text => $said->{out}, files => \%files };
}

sub must_read_nginx_config {
    my ($vmid, $what) = @_;
    my $reads = nginx_config($vmid, $what);
    fault('conflict', $what, "nginx in CT $vmid refuses its configuration as it is: " . nginx_failure_reason($reads->{said}), "correct that in CT $vmid, until nginx -t says it is successful")
      if !$reads->{files};
    return $reads;
}

# Parses a file into statements: [terminator (; { or }), words…]. Words end at blanks, ; and {, unless they are quoted.
sub statements {
    my ($text) = @_;
    my (@statements, @words);
    while ($text =~ /\G(?:\s++|\#[^\n]*+|"((?:[^"\\]++|\\.)*+)"|'((?:[^'\\]++|\\.)*+)'|([;{}])|((?:\\.|\$\{|[^\s;{\\])++))/gcxs) {
        my ($double, $single, $end, $word) = ($1, $2, $3, $4);
        if (defined $end) {
            push @statements, [$end, splice @words];
            next;
        }
        $word //= $double // $single;
        push @words, $word if defined $word;
    }
    return @statements;
}

# Lists the values of all directives of that name in a file.
sub values_in {
    my ($text, $directive) = @_;
    return map { @{$_}[2 .. $#{$_}] } grep { ($_->[1] // '') eq $directive } statements($text);
}

sub server_names {
    my ($text) = @_;
    return map { lc } values_in($text, 'server_name');
}

# Returns the pids of the workers, which are replaced on each successful reload, or undef when nginx does not run.
sub nginx_workers {
    my ($vmid, $reads) = @_;
    my ($file) = $reads->{text} =~ m{^\s*pid\s+(/[A-Za-z0-9/._-]{1,200})\s*;}mx;
    my $pid = inside($vmid, ['head', '-c', '16', '--', $file // '/run/nginx.pid'], {});
    my ($master) = ok($pid) && $pid->{out} =~ /\A([0-9]{1,10})\s*\z/x or return;
    my $children = inside($vmid, ['cat', '--', "/proc/$master/task/$master/children"], {});
    return ok($children) ? { map { $_ => 1 } split /\s+/x, $children->{out} } : undef;
}

our $RELOAD_WAIT = 10;

# Reloads nginx. Returns undef, or why the reload failed. nginx -t does not see everything: a port that another program
# holds passes, and then the old configuration stays in use (nginx 1.22).
sub reload_nginx {
    my ($vmid, $reads) = @_;
    my $before = nginx_workers($vmid, $reads) or return 'nginx does not run';
    my $said = inside($vmid, ['nginx', '-s', 'reload'], {});
    return 'nginx -s reload said: ' . nginx_failure_reason($said) if !ok($said);
    my $end = Time::HiRes::time() + $RELOAD_WAIT;
    while (Time::HiRes::time() < $end) {
        my $now = nginx_workers($vmid, $reads) or return 'nginx ended meanwhile';
        # This waits even if the new workers are there, since the old ones accept connections for a moment longer.
        Time::HiRes::sleep(0.2);
        return if grep { !$before->{$_} } keys %{$now};
    }
    my $log = inside($vmid, ['tail', '-n', '20', '--', '/var/log/nginx/error.log'], {});
    my ($why) = grep { !/\Astill\s/x } nginx_errors($log->{out});
    return 'nginx goes on with its old configuration' . (defined $why ? ": $why" : '');
}

1;
