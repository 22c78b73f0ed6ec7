using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Engine.Discovery;
using Synod.Engine.Membership;
using Synod.Hosting.Cluster;
using Synod.Hosting.Http;
using Synod.Hosting.Logging;
using Synod.Hosting.Security;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Storage.Identity;
using Synod.Transport;
using Synod.Transport.Tls;

namespace Synod.Hosting.Discovery;

/// <summary>
/// Gives an instance its place in a cluster, and with it the settings of an ordinary node. <see cref="ClusterSearch"/>
/// decides.
/// </summary>
internal sealed class DiscoveredStart(NodeHostOptions options, DiscoveryOptions discovery, ILogger log)
{
    private static readonly TimeSpan RoundEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AskToJoinEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>A shorter wait is normal, and is not logged.</summary>
    private static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RepeatReasonEvery = TimeSpan.FromSeconds(30);

    private readonly MonotonicClock _clock = new();
    private readonly Lock _deciding = new();
    private Instant? _waitingSince;
    private (string? Reason, Instant At) _logged;

    /// <summary>Returns the settings with which the node starts. Without discovery they stay as they are.</summary>
    /// <param name="options">The settings as they were given.</param>
    /// <param name="isDamaged">Whether a start has refused the files. The instance then joins as a new member.</param>
    /// <param name="log">Where it logs.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="NodeStartException">A setting is invalid, or the directory or the port is in use.</exception>
    public static async Task<NodeHostOptions> RunAsync(
        NodeHostOptions options, bool isDamaged, ILogger log, CancellationToken cancellation)
    {
        if (options.Discovery is not { } discovery)
        {
            return options;
        }
        if (discovery.Problem(options.PeerTls is not null) is { } problem)
        {
            throw new NodeStartException(problem);
        }
        try
        {
            return await new DiscoveredStart(options, discovery, log).RunAsync(isDamaged, cancellation)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is DirectoryRefusedException or PortUnavailableException or IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException(e.Message, e);
        }
    }

    private async Task<NodeHostOptions> RunAsync(bool isDamaged, CancellationToken cancellation)
    {
        using var directory = new InstanceDirectory(options, isDamaged, log);
        var certificates = options.PeerTls
            ?? new CertificateAuthority(directory.CertificatesPath).CreateFrom(discovery.Secret!.Trim());
        var node = options with
        {
            PeerTls = certificates with { ChecksHostOfPeer = false },
            ListenPeerUrl = options.ListenPeerUrl with { IsTls = true },
        };
        using var tls = new NodeTls();
        tls.Load(node, log);
        var greeter = new Greeter(discovery, tls.Peers!);
        var own = await FindOwnUrlAsync(greeter, directory, cancellation).ConfigureAwait(false);
        node = node with
        {
            AdvertiseClientUrls =
                [.. node.AdvertiseClientUrls.Select(url => url.IsWildcard ? url with { Host = own.Host } : url)],
        };
        var placed = discovery with { Autopilot = discovery.Autopilot with { PeerUrl = own.ToString() } };
        if (directory.MemberName is { } name)
        {
            return directory.HasList ? AsMember(name)
                : directory.Founding is { } former
                    ? InstanceDirectory.SettingsOf(former, node with { Discovery = placed })
                : node with
                {
                    Name = name,
                    InitialCluster =
                        node.InitialCluster is [var alone] ? [alone with { Name = name }] : node.InitialCluster,
                    ExpectsExistingCluster = false,
                    Discovery = placed,
                };
        }
        var founders = options.ExpectsExistingCluster || directory.WasUsed
            ? 0
            : discovery.Founders ?? discovery.Autopilot.Voters;
        var self = new Instance(NodeDirectory.NewRecord(0, NodeId.None, "").Identity, options.Name, own.ToString());
        var search = new ClusterSearch(self, founders, options.JoinTimeout)
        {
            UnfinishedFounder = directory.UnfinishedFounder,
        };
        var step = await SearchAsync(search, greeter, node.ListenPeerUrl, tls.Peers!, cancellation)
            .ConfigureAwait(false);
        if (step is StartAsMember(var list, var entry))
        {
            directory.Join(list, entry, log);
            return AsMember(entry.Name);
        }
        var founding = ((StartAsFounder)step).Greeting;
        log.FoundingCluster(string.Join(", ", founding.Others.Select(static founder => founder.PeerUrl)));
        directory.Found(founding, log);
        return InstanceDirectory.SettingsOf(founding, node) with { Discovery = placed with { Founding = founding } };

        NodeHostOptions AsMember(string member) =>
            node with { Name = member, InitialCluster = [new ClusterMember(member, own)], Discovery = placed };
    }

    private async Task<NodeUrl> FindOwnUrlAsync(
        Greeter greeter, InstanceDirectory directory, CancellationToken cancellation)
    {
        if (discovery.Autopilot.PeerUrl is { Length: > 0 and <= MemberEntry.TextCharactersMax } given)
        {
            return NodeUrl.TryParse(given, out var url, out var wrong)
                ? url with { IsTls = true }
                : throw new NodeStartException($"--initial-advertise-peer-urls: {wrong}");
        }
        var host = options.ListenPeerUrl.IsWildcard ? null : options.ListenPeerUrl.Host;
        while (host is null)
        {
            var (listed, problem) = await greeter.ListAsync(cancellation).ConfigureAwait(false);
            foreach (var other in listed.TakeWhile(_ => host is null))
            {
                host = await OwnAddress.TowardsAsync(other, cancellation).ConfigureAwait(false);
            }
            if ((host ??= OwnAddress.Kept(directory.FormerUrl)) is null)
            {
                await WaitAsync(
                    problem ?? "the discovery lists no address that can be reached", RoundEvery, cancellation)
                    .ConfigureAwait(false);
            }
        }
        return new NodeUrl(host, options.ListenPeerUrl.Port) { IsTls = true };
    }

    /// <summary>Greets and answers until the instance has its place. The port is closed afterwards.</summary>
    private async Task<SearchStep> SearchAsync(
        ClusterSearch search, Greeter greeter, NodeUrl listen, TlsEndpoint tls, CancellationToken cancellation)
    {
        ListenProbe.Check("peers", listen);
        var port = OpenPort(search, listen, tls);
        await using var closing = port.ConfigureAwait(false);
        port.Start();
        while (true)
        {
            var (listed, problem) = await greeter.ListAsync(cancellation).ConfigureAwait(false);
            var step = await RoundAsync(search, greeter, listed, problem is null, cancellation).ConfigureAwait(false);
            // Once a member is found, silent addresses must not delay the rounds.
            for (var until = _clock.Now + options.ElectionTimeout * 5; step is AskToJoin(var member)
                && _clock.Now < until;)
            {
                var (answer, silence) = await greeter
                    .GreetAsync(member, search.Greeting with { AsksToJoin = true }, cancellation)
                        .ConfigureAwait(false);
                step = answer is null ? new KeepSearching($"{member}: {silence}") : Decide(() =>
                    search.Take(_clock.Now, [], new Dictionary<string, Greeting> { [member] = answer }, _ => ""));
                if (step is AskToJoin)
                {
                    await WaitAsync($"{member} has not added this instance yet", AskToJoinEvery, cancellation)
                        .ConfigureAwait(false);
                }
            }
            if (step is StartAsFounder or StartAsMember)
            {
                return step;
            }
            if (step is KeepSearching(var reason))
            {
                await WaitAsync(problem ?? reason, RoundEvery, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// A round ends early with a member that has a leader. An incomplete list is greeted, but the search takes it as
    /// empty, so it founds no cluster.
    /// </summary>
    private async Task<SearchStep> RoundAsync(
        ClusterSearch search, Greeter greeter, List<string> listed, bool isComplete, CancellationToken cancellation)
    {
        using var round = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var asked = Decide(() => search.Addresses(_clock.Now, listed))
            .ToDictionary(address => address, address => greeter.GreetAsync(address, search.Greeting, round.Token));
        await foreach (var ended in Task.WhenEach(asked.Values).ConfigureAwait(false))
        {
            if (ended is { IsCompletedSuccessfully: true, Result.Answer.HasLeader: true })
            {
                await round.CancelAsync().ConfigureAwait(false);
            }
        }
        cancellation.ThrowIfCancellationRequested();
        var results = asked.Where(static each => each.Value.IsCompletedSuccessfully)
            .ToDictionary(static each => each.Key, static each => each.Value.Result);
        var answers = results.Where(static each => each.Value.Answer is not null)
            .ToDictionary(static each => each.Key, static each => each.Value.Answer!);
        return Decide(() => search.Take(
            _clock.Now, isComplete ? listed : [], answers,
            address => results.GetValueOrDefault(address).Problem ?? "it has just called"));
    }

    /// <summary>The links of a cluster without other members. They only answer inquiries.</summary>
    private TcpPeers OpenPort(ClusterSearch search, NodeUrl listen, TlsEndpoint tls) => new(
        new TcpPeersOptions
        {
            Self = new NodeId(1),
            ClusterId = 0,
            Incarnation = 0,
            Identity = search.Greeting.From.Identity,
            Members = new Dictionary<NodeId, PeerAddress> { [new NodeId(1)] = listen.TcpAddress },
            Listen = [new IPEndPoint(PeerLinks.AddressOf(listen), listen.Port)],
            ListensWithTls = true,
            Tls = tls,
            AnswerInquiry = inquiry => Greeting.Read(inquiry) is not { } greeting ? [] : Decide(() =>
            {
                search.Hear(_clock.Now, greeting);
                return search.Greeting.ToBytes();
            }),
        },
        static () => { }, NullLoggerFactory.Instance);

    private T Decide<T>(Func<T> decision)
    {
        lock (_deciding)
        {
            return decision();
        }
    }

    private Task WaitAsync(string reason, TimeSpan pause, CancellationToken cancellation)
    {
        var now = _clock.Now;
        if (now - (_waitingSince ??= now) >= QuietFor)
        {
            discovery.Waiting?.Invoke(reason);
            if (_logged.Reason is null || now - _logged.At >= (reason == _logged.Reason ? RepeatReasonEvery : QuietFor))
            {
                _logged = (reason, now);
                log.WaitingForCluster(reason);
            }
        }
        return Task.Delay(pause, cancellation);
    }
}
