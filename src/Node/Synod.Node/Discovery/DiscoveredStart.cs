using Synod.Engine.Discovery;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Node.Discovery;

/// <summary>
/// Gives an instance its place in a cluster, and with it the settings of an ordinary node. <see cref="ClusterSearch"/>
/// decides.
/// </summary>
internal sealed class DiscoveredStart(NodeSetup setup, DiscoveryOptions discovery)
{
    private static readonly TimeSpan RoundEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AskToJoinEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>A shorter wait is normal, and is not logged.</summary>
    private static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RepeatReasonEvery = TimeSpan.FromSeconds(30);

    private readonly NodeSettings _given = setup.Settings;
    private readonly Machine _machine = setup.Machine;
    private readonly Greeter _greeter = new(setup, discovery);
    private readonly Lock _deciding = new();
    private Instant? _waitingSince;
    private (string? Reason, Instant At) _logged;

    /// <summary>Returns the settings with which the node starts. Without discovery they stay as they are.</summary>
    /// <param name="setup">The settings as they were given.</param>
    /// <param name="isDamaged">Whether a start has refused the files. The instance then joins as a new member.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="NodeStartException">A setting is invalid, or the port is in use.</exception>
    /// <exception cref="DirectoryRefusedException">The directory is in use.</exception>
    public static Task<NodeSettings> RunAsync(NodeSetup setup, bool isDamaged, CancellationToken cancellation) =>
        setup.Settings.Discovery is { } discovery
            ? new DiscoveredStart(setup, discovery).RunAsync(isDamaged, cancellation)
            : Task.FromResult(setup.Settings);

    private async Task<NodeSettings> RunAsync(bool isDamaged, CancellationToken cancellation)
    {
        using var directory = new InstanceDirectory(setup, isDamaged);
        var own = await FindOwnUrlAsync(directory, cancellation);
        var node = _given with
        {
            AdvertiseClientUrls =
                [.. _given.AdvertiseClientUrls.Select(url => url.IsWildcard ? url with { Host = own.Host } : url)],
        };
        var placed = discovery with
        {
            Autopilot = discovery.Autopilot with { PeerUrl = own.ToString(), HasOldChunks = directory.HasChunks },
        };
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
        var founders = _given.ExpectsExistingCluster || directory.WasUsed || directory.HasRemains
            ? 0
            : discovery.Founders ?? discovery.Autopilot.Voters;
        var self = new Instance(NodeDirectory.NewIdentity(_machine), _given.Name, own.ToString());
        var search = new ClusterSearch(self, founders, _given.JoinTimeout)
        {
            UnfinishedFounder = directory.UnfinishedFounder,
        };
        var step = await SearchAsync(search, cancellation);
        if (step is StartAsMember(var list, var entry))
        {
            directory.Join(list, entry);
            return AsMember(entry.Name);
        }
        var founding = ((StartAsFounder)step).Greeting;
        setup.Log.FoundingCluster(string.Join(", ", founding.Others.Select(static founder => founder.PeerUrl)));
        directory.Found(founding);
        return InstanceDirectory.SettingsOf(founding, node) with { Discovery = placed with { Founding = founding } };

        NodeSettings AsMember(string member) =>
            node with { Name = member, InitialCluster = [new ClusterMember(member, own)], Discovery = placed };
    }

    private async Task<NodeUrl> FindOwnUrlAsync(InstanceDirectory directory, CancellationToken cancellation)
    {
        if (discovery.Autopilot.PeerUrl is { Length: > 0 and <= MemberEntry.TextCharactersMax } given)
        {
            return NodeUrl.TryParse(given, out var url, out var wrong)
                ? url with { IsTls = true }
                : throw new NodeStartException($"--initial-advertise-peer-urls: {wrong}");
        }
        var host = _given.ListenPeerUrl.IsWildcard ? null : _given.ListenPeerUrl.Host;
        while (host is null)
        {
            var (listed, problem) = await _greeter.ListAsync(cancellation);
            foreach (var other in listed.TakeWhile(_ => host is null))
            {
                host = await setup.Network.OwnHostTowardsAsync(other, cancellation);
            }
            host ??= NodeUrl.TryParse(directory.FormerUrl ?? "", out var former, out _)
                && setup.Network.IsOwnHost(former.Host) ? former.Host : null;
            if (host is null)
            {
                await WaitAsync(
                    problem ?? "the discovery lists no address that can be reached", RoundEvery, cancellation);
            }
        }
        return new NodeUrl(host, _given.ListenPeerUrl.Port) { IsTls = true };
    }

    /// <summary>Greets and answers until the instance has its place. The port is closed afterwards.</summary>
    private async Task<SearchStep> SearchAsync(ClusterSearch search, CancellationToken cancellation)
    {
        await using var port = setup.Network.Listen(search.Greeting.From.Identity, inquiry => Answer(search, inquiry));
        port.Start();
        while (true)
        {
            var (listed, problem) = await _greeter.ListAsync(cancellation);
            var step = await RoundAsync(search, listed, problem is null, cancellation);
            // Once a member is found, silent addresses must not delay the rounds.
            for (var until = _machine.Now + _given.ElectionTimeout * 5; step is AskToJoin(var member)
                && _machine.Now < until;)
            {
                var (answer, silence) = await _greeter
                    .GreetAsync(member, search.Greeting with { AsksToJoin = true }, cancellation);
                step = answer is null ? new KeepSearching($"{member}: {silence}") : Decide(() =>
                    search.Take(_machine.Now, [], new Dictionary<string, Greeting> { [member] = answer }, _ => ""));
                if (step is AskToJoin)
                {
                    await WaitAsync($"{member} has not added this instance yet", AskToJoinEvery, cancellation);
                }
            }
            if (step is StartAsFounder or StartAsMember)
            {
                return step;
            }
            if (step is KeepSearching(var reason))
            {
                await WaitAsync(problem ?? reason, RoundEvery, cancellation);
            }
        }
    }

    /// <summary>
    /// A round ends early with a member that has a leader. An incomplete list is greeted, but the search takes it as
    /// empty, so it founds no cluster.
    /// </summary>
    private async Task<SearchStep> RoundAsync(
        ClusterSearch search, List<string> listed, bool isComplete, CancellationToken cancellation)
    {
        using var round = new Deadline(_machine, Timeout.InfiniteTimeSpan, cancellation);
        var asked = Decide(() => search.Addresses(_machine.Now, listed))
            .ToDictionary(address => address, address => _greeter.GreetAsync(address, search.Greeting, round.Token));
        for (var open = asked.Values.ToList(); open.Count > 0;)
        {
            var ended = await Task.WhenAny(open);
            open.Remove(ended);
            if (ended is { IsCompletedSuccessfully: true, Result.Answer.HasLeader: true })
            {
                round.Cancel();
            }
        }
        cancellation.ThrowIfCancellationRequested();
        var results = asked.Where(static each => each.Value.IsCompletedSuccessfully)
            .ToDictionary(static each => each.Key, static each => each.Value.Result);
        var answers = results.Where(static each => each.Value.Answer is not null)
            .ToDictionary(static each => each.Key, static each => each.Value.Answer!);
        return Decide(() => search.Take(
            _machine.Now, isComplete ? listed : [], answers,
            address => results.GetValueOrDefault(address).Problem ?? "it has just called"));
    }

    private byte[] Answer(ClusterSearch search, byte[] inquiry) => Greeting.Read(inquiry) is not { } greeting
        ? []
        : Decide(() =>
        {
            search.Hear(_machine.Now, greeting);
            return search.Greeting.ToBytes();
        });

    private T Decide<T>(Func<T> decision)
    {
        lock (_deciding)
        {
            return decision();
        }
    }

    private Task WaitAsync(string reason, TimeSpan pause, CancellationToken cancellation)
    {
        var now = _machine.Now;
        if (now - (_waitingSince ??= now) >= QuietFor)
        {
            discovery.Waiting?.Invoke(reason);
            if (_logged.Reason is null || now - _logged.At >= (reason == _logged.Reason ? RepeatReasonEvery : QuietFor))
            {
                _logged = (reason, now);
                setup.Log.WaitingForCluster(reason);
            }
        }
        return _machine.DelayAsync(pause, cancellation);
    }
}
