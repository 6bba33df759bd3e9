package Bascule::Proxy::Sites;

# proxy.sites, proxy.reach, proxy.site, proxy.certificate, proxy.remove: web sites behind that nginx.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Fcntl qw(LOCK_EX LOCK_NB O_NOFOLLOW O_RDWR);

use Bascule::Access::Users qw(stat_inside);
use Bascule::Answers qw(bad_input fault flag one_line true visible);
use Bascule::Commands qw($DRY_RUN failure_reason ok record_dry_run);
use Bascule::Config::Limits qw(must_be_listed_text must_lead_away_from_nodes);
use Bascule::Fields qw(a_flag a_mac a_marker a_port a_text a_vmid);
use Bascule::Guests::Running qw(inside missing_inside must_inside must_run);
use Bascule::Proxy::Defaults qw(must_keep_default_servers);
use Bascule::Proxy::Nginx qw(
    a_domain an_ipv4 must_read_nginx_config nginx_config nginx_failure_reason nginx_workers reload_nginx server_names
    some_aliases values_in
);
use Bascule::Proxy::SiteText qw($LIVE $SITES $WEBROOT certificate site_file site_names site_text);
use Bascule::Proxy::Upstreams qw(must_have_password_files must_serve_all_names);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($LOCKS);

sub a_site_text {
    my ($name, $value) = @_;
    my $text = a_text($name, $value, qr/\A([^\x00-\x08\x0b-\x1f\x7f]{1,16384})\z/xs, 'the template of a site (at most 16384 characters, no control characters)');
    utf8::encode($text);
    return $text;
}

# Parses the first line of a site's file. Returns undef if Bascule did not make the file.
sub site_facts {
    my ($text) = @_;
    my ($guest, $owner, $address, $port, $marker, $sum, $rest) = $text =~ /\A\#[ ]Made[ ]by[ ]Bascule[ ]for[ ](?:guest[ ]([0-9]{3,9})[ ]\(([0-9A-F:]{17})\)|an[ ]address)[ ]at[ ]([0-9.]{7,15}):([0-9]{1,5}),[ ](bascule:[A-Za-z0-9._:-]{1,64}),[ ]([0-9a-f]{16})\n(.*)\z/xs or return;
    my %facts = (address => $address, port => $port + 0, marker => $marker, https => flag(scalar $rest =~ /^\s*ssl_certificate\s/mx),
        edited => flag(substr(Digest::SHA::sha256_hex($rest), 0, 16) ne $sum));
    @facts{qw(guest owner)} = ($guest + 0, $owner) if defined $guest;
    $facts{aliases}  = [split ' ', $1] if $rest =~ /\A\#[ ]Also[ ]named((?:[ ][a-z0-9*.-]{4,253}){1,19})\n/x;
    $facts{password} = true() if grep { $_ ne 'off' } values_in($rest, 'auth_basic');
    return \%facts;
}

# Reads the site's file. Returns undef when there is none.
sub site_now {
    my ($vmid, $domain, $what) = @_;
    my $file = site_file($domain);
    return if !stat_inside($vmid, $file)->{$file};
    return must_inside($vmid, ['head', '-c', '65536', '--', $file], {}, $what)->{out};
}

sub proxy_sites {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    my $what = "the web sites of CT $vmid are unknown";
    must_run($vmid);
    my $files = must_read_nginx_config($vmid, $what)->{files};
    my (@sites, @names);
    for my $path (sort keys %{$files}) {
        # nginx ends each file with a line break of its own.
        (my $text = $files->{$path}) =~ s/\n\z//x;
        my ($domain) = $path =~ m{\A\Q$SITES\E/bascule-([a-z0-9.-]+)[.]conf\z}x;
        my $facts = defined $domain ? site_facts($text) : undef;
        if ($facts) { push @sites, { domain => $domain, %{$facts} } }
        else        { push @names, map { { name => visible($_, 300), file => visible($path, 300) } } grep { /[a-z0-9]/x } server_names($text) }
        fault('refused', $what, 'they have more than 5000 names', 'check it inside the container') if @names > 5000;
    }
    return { vmid => $vmid, sites => \@sites, names => \@names };
}

$VERB{'proxy.sites'} = { args => { vmid => [\&a_vmid, 1] }, run => \&proxy_sites };

# Resolves a name and tries a port, both from inside this container.
sub proxy_reach {
    my ($args) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    my $what = "CT $vmid was not asked";
    must_run($vmid);
    # With a dot at its end no search domain is tried.
    my $found = inside($vmid, ['getent', 'ahosts', "$domain."], { wait => 15 });
    missing_inside($vmid, ['getent'], $what) if defined $found->{code} && $found->{code} == 127;
    fault('unavailable', $what, "the address of $domain cannot be looked up: " . failure_reason($found), 'check its DNS servers: /etc/resolv.conf') if !ok($found) && ($found->{code} // 0) != 2;
    # Where the container has only IPv6, getent writes an IPv4 address as ::ffff:203.0.113.10.
    my %address = map { /\A(?:::ffff:(?=[0-9]+[.]))?([0-9A-Fa-f.:]{3,45})\s/x ? ($1 => 1) : () } split /\n/x, $found->{out};
    my $tried = inside($vmid, ['bash', '-c', 'exec 3<>"/dev/tcp/$0/$1"', $args->{address}, $args->{port}], { wait => 5 });    ## no critic (RequireInterpolationOfMetachars)
    missing_inside($vmid, ['bash'], $what) if defined $tried->{code} && $tried->{code} == 127;
    return { vmid => $vmid, addresses => [sort keys %address], open => flag(ok($tried)) };
}

$VERB{'proxy.reach'} = { args => { vmid => [\&a_vmid, 1], domain => [\&a_domain, 1], address => [\&an_ipv4, 1], port => [\&a_port, 1] }, run => \&proxy_reach };

# Ends the call if another site has this name or file. Returns nginx's configuration, and this run's own file if it exists.
sub must_be_free_domain {
    my ($args, $what) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    my $now = site_now($vmid, $domain, $what);
    my $facts = defined $now ? site_facts($now) : undef;
    fault('conflict', $what, site_file($domain) . ' is there and was not made by Bascule', 'choose another domain, or move that file away') if defined $now && !$facts;
    fault('conflict', $what, "it is published already, for " . ($facts->{guest} ? "guest $facts->{guest}" : $facts->{address}), 'remove that first: proxy remove')
      if $facts && $facts->{marker} ne $args->{marker};
    my $reads = must_read_nginx_config($vmid, $what);
    # A template may make further names of the domain, such as www.{domain}.
    my @further = grep { /[.]\Q$domain\E\z/x } server_names(site_text({ %{$args}, https => 1 }));
    # To nginx, .example.org is both example.org and *.example.org.
    my %wanted = map { ($_ => $_, '.' . s/\A[*][.]//rx => $_) } @further, site_names($args);
    for my $path (grep { $_ ne site_file($domain) } sort keys %{ $reads->{files} }) {
        my ($taken) = map { $wanted{$_} // () } server_names($reads->{files}{$path}) or next;
        my $name = $taken eq $domain ? 'this name' : "the name $taken";
        fault('conflict', $what, "another site has $name: " . visible($path, 300), 'choose another domain, or remove the name there');
    }
    return ($reads, $now);
}

sub write_site {
    my ($vmid, $file, $text, $what) = @_;
    my $new = "$file.new";
    must_inside($vmid, ['rm', '-f', '--', $new], { changes => 1 }, $what);
    must_inside($vmid, ['dd', "of=$new", 'conv=excl,fsync', 'status=none'], { stdin => $text, changes => 1 }, $what);
    must_inside($vmid, ['chmod', '0644', '--', $new], { changes => 1 }, $what);
    must_inside($vmid, ['mv', '-T', '-f', '--', $new, $file], { changes => 1 }, $what);
    return;
}

# Returns why nginx does not serve the site (undef when it does), and whether a reload was tried.
sub activate_site {
    my ($args, $before, $what) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    my $reads = nginx_config($vmid, $what);
    return 'nginx refuses the site: ' . nginx_failure_reason($reads->{said}) if !$reads->{files};
    return "nginx does not read $SITES/*.conf" if !$reads->{files}{ site_file($domain) };
    return 'another site has this name too' if grep { $reads->{said}{err} =~ /conflicting\sserver\sname\s"\Q$_\E"/x } site_names($args);
    my $why = reload_nginx($vmid, $before);
    return ($why, 1);
}

sub proxy_site {
    my ($args, $config) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    my ($what, $file) = ("$domain was not published", site_file($domain));
    bad_input('guest and owner come together') if defined $args->{guest} xor defined $args->{owner};
    must_be_listed_text('template', $args->{template}, $config, $what);
    must_lead_away_from_nodes($args->{address}, $what, 'name the address of the machine that has the web site');
    must_run($vmid, $args->{mac});
    my ($before, $now) = must_be_free_domain($args, $what);
    must_keep_default_servers($args, $before, $what);
    must_serve_all_names($args, $what);
    must_have_password_files($args, $what);
    fault('conflict', $what, "nginx does not run in CT $vmid", 'start it there: systemctl start nginx') if !nginx_workers($vmid, $before);
    write_site($vmid, $file, site_text($args), $what);
    my ($why, $told) = $DRY_RUN ? () : activate_site($args, $before, $what);
    if (defined $why) {
        if   (defined $now) { write_site($vmid, $file, $now, $what) }
        else                { must_inside($vmid, ['rm', '-f', '--', $file], { changes => 1 }, $what) }
        my $back = $told ? reload_nginx($vmid, $before) : undef;
        fault('refused', $what, $why, 'correct the template of the config, or what nginx names' . (defined $back ? "; then reload nginx in CT $vmid" : ''));
    }
    return { vmid => $vmid, domain => $domain, https => flag($args->{https}), changed => true() };
}

# While another call changes this container, perhaps an earlier try of the same request, a probe cannot know the result.
sub being_changed {
    my ($vmid) = @_;
    sysopen my $lock, "$LOCKS/ct-$vmid", O_RDWR | O_NOFOLLOW or return;
    my $free = flock $lock, LOCK_EX | LOCK_NB;
    close $lock or return;
    return $free ? undef : { state => 'unknown', evidence => "CT $vmid is being changed now" };
}

sub proxy_site_probe {
    my ($args) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    must_run($vmid, $args->{mac});
    my $busy = being_changed($vmid);
    return $busy if $busy;
    my $now = site_now($vmid, $domain, "whether $domain is published is unknown");
    my $facts = defined $now ? site_facts($now) : undef;
    return { state => 'absent', evidence => $facts ? 'its file is of another request' : 'it has no file of this request' } if !$facts || $facts->{marker} ne $args->{marker};
    return { state => 'absent', evidence => 'its file is there, without https' } if $args->{https} && $now ne site_text($args);
    return { state => 'partial', evidence => 'its file is there; whether nginx has read it is not recorded' };
}

my %SITE = (vmid => [\&a_vmid, 1], domain => [\&a_domain, 1], mac => [\&a_mac, 0]);
$VERB{'proxy.site'} = {
    args => { %SITE, marker => [\&a_marker, 1], aliases => [\&some_aliases, 0], guest => [\&a_vmid, 0], owner => [\&a_mac, 0], address => [\&an_ipv4, 1], port => [\&a_port, 1], template => [\&a_site_text, 1], https => [\&a_flag, 1] },
    changes => 'vmid', run => \&proxy_site, probe => \&proxy_site_probe,
};

# Debian 12's certbot 2.1.0 crashes when Let's Encrypt refuses an order (github.com/certbot/certbot/issues/9539). The
# refusal is then only in its log, which each run begins anew. Returns that refusal, or nothing.
sub refusal_in_certbot_log {
    my ($vmid) = @_;
    my $log = inside($vmid, ['tail', '-c', '65536', '--', '/var/log/letsencrypt/letsencrypt.log'], {});
    my ($detail) = reverse $log->{out} =~ /^\s*"detail":\s*"((?:[^"\\\n]|\\.){1,1000})"/gmx;
    return defined $detail ? $detail =~ s/\\(["\\\/])/$1/grx : ();
}

my %CHECK_REMEDY = (
    dns        => 'correct its DNS records, A and AAAA',
    connection => 'port 80 of the proxy must be open from the internet',
    caa        => 'allow letsencrypt.org in the CAA records of the domain',
);

# Turns certbot's output into (kind, why, next).
sub certbot_trouble {
    my ($args, $result) = @_;
    my $said = "$result->{err}\n$result->{out}";
    $said = refusal_in_certbot_log($args->{vmid}) // $said if $said =~ /AttributeError:\scan't\sset\sattribute/x;
    return ('conflict', 'certbot is doing something else there', 'try again in a few minutes') if $said =~ /Another\sinstance\sof\sCertbot/x;
    if ($said =~ /(too\smany\s[^\n]+?)(?::\ssee\s[^\n]*)?$/mx) {
        my $why = one_line($1);
        my ($when) = $why =~ /retry\safter\s([0-9][0-9T:+Z.-]+(?:\s[0-9:]+\sUTC)?)/x;
        return ('refused', "Let's Encrypt gives no certificate for it now: $why", defined $when ? "ask again after $when" : 'ask again in a week, or in an hour if the checks failed');
    }
    if ($said =~ /^\s*Type:\s+([A-Za-z]+)\s*\n\s*Detail:\s+(.+?)(?:\n\s*\n|\z)/mxs) {
        my ($type, $detail) = ($1, one_line($2));
        my @failed = $said =~ /^\s*(?:Domain|Identifier):\s+([a-z0-9.-]{1,253})$/gmx;
        my $which = $args->{aliases} && @failed ? one_line(join ', ', @failed) : 'the domain';
        return ('refused', "Let's Encrypt could not check $which: $detail", $CHECK_REMEDY{$type} // 'check that its DNS records, A and AAAA, lead to this proxy');
    }
    my @lines = grep { !/\A\s*(?:\z|Saving\sdebug\slog|Ask\sfor\shelp|See\sthe\slog|An\sunexpected\serror|Requesting\sa)/x } split /\n/x, $said;
    return ('refused', 'certbot said: ' . one_line(@lines ? join ' ', @lines : failure_reason($result)), 'check /var/log/letsencrypt/letsencrypt.log in the container');
}

sub proxy_certificate {
    my ($args) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    my ($what, $live) = ("$domain got no certificate", "$LIVE/" . certificate($domain) . '/fullchain.pem');
    fault('refused', $what, "Let's Encrypt checks a wildcard only through DNS, and this certificate comes over port 80", 'use a template that names a certificate of its own')
      if grep { /[*]/x } site_names($args);
    must_run($vmid, $args->{mac});
    my $there = stat_inside($vmid, $live, '/usr/bin/certbot', '/usr/local/bin/certbot');
    fault('unavailable', $what, "CT $vmid has no certbot", 'install certbot in it') if !$there->{'/usr/bin/certbot'} && !$there->{'/usr/local/bin/certbot'};
    my $account = inside($vmid, ['find', '/etc/letsencrypt/accounts', '-name', 'regr.json'], {});
    fault('conflict', $what, "certbot in CT $vmid has no account yet", 'there, once: certbot register') if $account->{out} !~ /regr/x;
    must_inside($vmid, ['mkdir', '-p', '-m', '755', '--', $WEBROOT], { changes => 1 }, $what);
    my @call = ('certbot', 'certonly', '--non-interactive', '--webroot', '--webroot-path', $WEBROOT, (map { ('-d', $_) } site_names($args)), '--cert-name', certificate($domain), '--keep-until-expiring', '--deploy-hook', 'nginx -s reload');
    my $result = $DRY_RUN ? record_dry_run("CT $vmid:", \@call) : inside($vmid, \@call, { wait => 240 });
    fault('in-doubt', $what, 'certbot took too long and was ended', "check it in CT $vmid: certbot certificates") if $result->{late};
    if (!ok($result)) {
        my ($kind, $why, $next) = certbot_trouble($args, $result);
        fault($kind, $what, $why, $next);
    }
    return { vmid => $vmid, domain => $domain, changed => flag(!$there->{$live}) };
}

sub proxy_certificate_probe {
    my ($args) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    must_run($vmid, $args->{mac});
    my $busy = being_changed($vmid);
    return $busy if $busy;
    my $live = "$LIVE/" . certificate($domain) . '/fullchain.pem';
    return stat_inside($vmid, $live)->{$live} ? { state => 'already', evidence => 'its certificate is there' } : { state => 'absent', evidence => 'it has no certificate' };
}

$VERB{'proxy.certificate'} = { args => { %SITE, aliases => [\&some_aliases, 0] }, changes => 'vmid', run => \&proxy_certificate, probe => \&proxy_certificate_probe };

# With a marker, only a site of that run is removed. The file is renamed first, so it can be put back if nginx needs it.
sub proxy_remove {
    my ($args) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    my ($what, $file) = ("$domain was not removed", site_file($domain));
    must_run($vmid, $args->{mac});
    my $now = site_now($vmid, $domain, $what);
    my $facts = defined $now ? site_facts($now) : undef;
    fault('forbidden', $what, "$file was not made by Bascule", 'whoever made it can remove it') if defined $now && !$facts;
    fault('changed', $what, 'it was published again since', 'check it: proxy list') if $facts && defined $args->{marker} && $facts->{marker} ne $args->{marker};
    remove_site_file($vmid, $file, $what) if $facts;
    my $name = certificate($domain);
    my $live = "$LIVE/$name";
    my $had = stat_inside($vmid, $live)->{$live};
    my @delete = ('certbot', 'delete', '--non-interactive', '--cert-name', $name);
    my $deleted = !$had || $DRY_RUN ? undef : inside($vmid, \@delete, { wait => 60 });
    record_dry_run("CT $vmid:", \@delete) if $had && $DRY_RUN;
    fault('refused', "$domain is off the proxy, but its certificate is still there", 'certbot said: ' . failure_reason($deleted), "in CT $vmid: certbot delete --cert-name $name") if $deleted && !ok($deleted);
    return { vmid => $vmid, domain => $domain, changed => flag($facts || $had) };
}

sub remove_site_file {
    my ($vmid, $file, $what) = @_;
    my $before = must_read_nginx_config($vmid, $what);
    must_inside($vmid, ['mv', '-T', '-f', '--', $file, "$file.old"], { changes => 1 }, $what);
    if (!$DRY_RUN) {
        my $reads = nginx_config($vmid, $what);
        my $why = !$reads->{files} ? 'nginx refuses its configuration without the site: ' . nginx_failure_reason($reads->{said}) : nginx_workers($vmid, $before) ? reload_nginx($vmid, $before) : undef;
        if (defined $why) {
            must_inside($vmid, ['mv', '-T', '-f', '--', "$file.old", $file], { changes => 1 }, $what);
            fault('refused', $what, $why, "correct that in CT $vmid, then try again");
        }
    }
    must_inside($vmid, ['rm', '-f', '--', "$file.old"], { changes => 1 }, $what);
    return;
}

sub proxy_remove_probe {
    my ($args) = @_;
    my ($vmid, $domain) = @{$args}{qw(vmid domain)};
    must_run($vmid, $args->{mac});
    my $busy = being_changed($vmid);
    return $busy if $busy;
    my ($file, $live) = (site_file($domain), "$LIVE/" . certificate($domain));
    my $there = stat_inside($vmid, $file, $live);
    return { state => 'already', evidence => 'it has neither a file nor a certificate; who removed them is not recorded' } if !%{$there};
    return { state => 'absent', evidence => $there->{$file} ? 'its file is there' : 'its certificate is there' };
}

$VERB{'proxy.remove'} = { args => { %SITE, marker => [\&a_marker, 0] }, changes => 'vmid', run => \&proxy_remove, probe => \&proxy_remove_probe };

1;
