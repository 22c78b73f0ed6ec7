using System.Globalization;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;
using Synod.Server.Setup;

namespace Synod.Server.Actions;

/// <summary>The commands <c>synod member</c>. A member is named by its name, its id or its peer URL.</summary>
/// <param name="client">The cluster.</param>
/// <param name="check">Recognizes an address of another cluster.</param>
/// <param name="output">Receives results and progress, line by line.</param>
/// <param name="cancellation">Ends a wait. The cluster completes a change that it has begun.</param>
internal sealed class MemberActions(
    EtcdClient client, EndpointCheck check, TextWriter output, CancellationToken cancellation)
{
    private const string QuorumAdvice = "refused, because the other running voters would be no majority. First start "
        + "or remove the members that are down (see synod status), or add one";

    private const string TwoVotersAdvice = "refused, because the other of two voters could not correct a wrong address "
        + "alone. First add a third member, or remove this one and add it with the new address";

    private const string VoterAdvice = """
        It keeps a copy of every store. To serve their clients too, add --listen-redis-urls, --listen-s3-urls,
        --listen-zeo-urls and --listen-zookeeper-urls as on the others. If they have --leader-priority, set that too.
        """;

    private const string LearnerAdvice = """
        A learner serves no Redis clients, and S3 clients only in a cluster with --s3-copies 3. To serve clients, add
        --listen-s3-urls, --listen-zeo-urls and --listen-zookeeper-urls as on the others.
        """;

    /// <summary>No member is ready during an election. But etcd, or a proxy for gRPC, never shows a state.</summary>
    private const int StateAttemptsMax = 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan DrainInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A node works on one change of members at a time, even if its caller has left. So a repetition before the node's
    /// own time limit would fill its queue.
    /// </summary>
    private static readonly TimeSpan RemovalTimeout = Engine.NodeOptions.DefaultRequestTimeout * 2;

    private string? _progress;

    /// <summary>Null unless the command has the operator's profile.</summary>
    public MemberFolders? Folders { get; set; }

    public async Task ListAsync()
    {
        var members = (await client.MemberListAsync(cancellation).ConfigureAwait(false)).Members;
        string[][] rows =
        [
            ["NAME", "ID", "ROLE", "PEER URL", "CLIENT URLS"],
            .. members.Select(static m => new[]
            {
                m.Name, IdOf(m), m.IsLearner ? "learner" : "voter", m.PeerURLs[0], string.Join(',', m.ClientURLs),
            }),
        ];
        foreach (var line in Columns.Align(rows))
        {
            output.WriteLine(line);
        }
    }

    /// <summary>Adds a member, unless an earlier run has done so, and prints how to start it.</summary>
    public async Task AddAsync(string name, string peerUrl, bool staysLearner, bool waits)
    {
        var members = await CurrentAsync().ConfigureAwait(false);
        Folders?.Check(members, name, peerUrl);
        if (!members.Any(m => m.Name == name && m.PeerURLs.Contains(peerUrl)))
        {
            var request = new MemberAddRequest { Name = name, PeerURLs = { peerUrl }, IsLearner = staysLearner };
            members = (await ChangeAsync((c, o) => c.MemberAddAsync(request, o)).ConfigureAwait(false)).Members;
        }
        if (Folders is null)
        {
            PrintSettings(name, peerUrl, members, staysLearner);
        }
        else
        {
            Folders.Placed(members, name);
        }
        if (waits && !staysLearner)
        {
            await AwaitVoteAsync(name).ConfigureAwait(false);
            await AwaitCopiesAsync(name).ConfigureAwait(false);
        }
    }

    private void PrintSettings(string name, string peerUrl, IList<Member> members, bool staysLearner)
    {
        var cluster = string.Join(',', members.Where(m => m.Name.Length > 0).Select(m => $"{m.Name}={m.PeerURLs[0]}"));
        var own = $"{PeerSettingsFor(peerUrl)} --listen-client-urls URL --data-dir DIRECTORY";
        // The shells of Windows have no common way to continue a line.
        var next = OperatingSystem.IsWindows() ? "" : "\\\n    ";
        output.WriteLine($"""
            {name} is a member. Start it with an empty data directory, and with --root-password-file,
            --cluster-secret, --certs and --insecure as on the others:

              synod serve --name {name} --initial-cluster-state existing {next}--initial-cluster {cluster} {next}{own}

            {(staysLearner ? LearnerAdvice : VoterAdvice)}

            """);
    }

    public async Task PromoteAsync(string member)
    {
        var request = new MemberPromoteRequest { ID = (await FindAsync(member).ConfigureAwait(false)).ID };
        await ChangeAsync((c, o) => c.MemberPromoteAsync(request, o)).ConfigureAwait(false);
        output.WriteLine($"{member} votes.");
    }

    public async Task RemoveAsync(string member)
    {
        var found = await FindAsync(member, withLeaving: true).ConfigureAwait(false);
        var content = await ReadContentAsync(found).ConfigureAwait(false);
        if (content?.LacksRoomFor(found.Name) == true)
        {
            throw Refusal($"the other members have no room for the S3 content of {member}. First add a member, or "
                + "delete objects");
        }
        var others = await RemoveUntilUnneededAsync(found.ID, member).ConfigureAwait(false);
        output.WriteLine($"{member} is removed. If it runs, leave it running: it stops when it is no longer needed.");
        Folders?.Removed(others, found.Name);
        if (content is { IsPlaced: true })
        {
            await AwaitDrainAsync(found).ConfigureAwait(false);
        }
    }

    public async Task DrainAsync(string member, bool isUndo, DrainCall call)
    {
        var found = await FindAsync(member).ConfigureAwait(false);
        output.WriteLine(await call.SendAsync(IdOf(found), isUndo, cancellation).ConfigureAwait(false));
    }

    public async Task UpdateAsync(string member, string peerUrl)
    {
        var found = await FindAsync(member).ConfigureAwait(false);
        var id = found.ID;
        var request = new MemberUpdateRequest { ID = id, PeerURLs = { peerUrl } };
        var members = await CurrentAsync().ConfigureAwait(false);
        Folders?.Check(members, found.Name, peerUrl);
        var voters = members.Where(static m => !m.IsLearner).ToList();
        var advice = voters.Count == 2 && voters.Exists(voter => voter.ID == id) ? TwoVotersAdvice : QuorumAdvice;
        var answer = await ChangeAsync((c, o) => c.MemberUpdateAsync(request, o), advice).ConfigureAwait(false);
        output.WriteLine($"{member} has the peer URL {peerUrl}. Restart it so that it listens there.");
        Folders?.Placed(answer.Members, found.Name);
    }

    /// <summary>The old member leaves only after the new one votes, so the number of copies never falls.</summary>
    public async Task ReplaceAsync(string old, string name, string peerUrl)
    {
        var leaving = await FindAsync(old, withLeaving: true).ConfigureAwait(false);
        if (leaving.Name == name || leaving.PeerURLs.Contains(peerUrl))
        {
            throw Refusal("the new member needs another name and address. To replace only the disk of a member, start "
                + "it with an empty data directory");
        }
        await AddAsync(name, peerUrl, staysLearner: false, waits: false).ConfigureAwait(false);
        // Only a deployment starts the new member, and the operator cannot run it while this command waits.
        if (Folders is not null && (await FindAsync(name).ConfigureAwait(false)).IsLearner)
        {
            Folders.Replacing(leaving.Name, name);
            return;
        }
        // The old member can be what keeps the new one from full strength. The removal waits for what it needs.
        await AwaitVoteAsync(name).ConfigureAwait(false);
        output.WriteLine($"{name} votes.");
        await RemoveAsync(old).ConfigureAwait(false);
    }

    /// <summary>A node cannot listen on a host name. It listens on all addresses and advertises the name.</summary>
    internal static string PeerSettingsFor(string peerUrl) =>
        Uri.TryCreate(peerUrl, UriKind.Absolute, out var url)
        && url is { HostNameType: UriHostNameType.Dns, Host: not "localhost", Port: > 0 }
            ? $"--listen-peer-urls {url.Scheme}://0.0.0.0:{url.Port} --initial-advertise-peer-urls {peerUrl}"
            : $"--listen-peer-urls {peerUrl}";

    private static string IdOf(Member member) => member.ID.ToString("x", CultureInfo.InvariantCulture);

    private static EtcdException Refusal(string why) => new(StatusCode.FailedPrecondition, RequestOutcome.NotDone, why);

    /// <summary>Returns null if no member reports shares.</summary>
    private async Task<ContentState?> ReadContentAsync(Member leaving) =>
        (await ReadStateAsync(leaving).ConfigureAwait(false))?.Content;

    /// <summary>Asks the members in turn, except one that leaves. Returns null if none of them serves.</summary>
    private async Task<MemberState?> ReadStateAsync(Member? leaving = null)
    {
        var urls = (await CurrentAsync().ConfigureAwait(false)).Where(member => member.ID != leaving?.ID)
            .SelectMany(static member => member.ClientURLs)
            .Select(static url => Uri.TryCreate(url, UriKind.Absolute, out var endpoint) ? endpoint : null);
        foreach (var endpoint in client.Endpoints.Union(urls.OfType<Uri>()))
        {
            var state = await client.ReadPageAsync(endpoint, client.StatePath, MemberState.Read, cancellation)
                .ConfigureAwait(false);
            if (state is { Phase: "ready" or "joining" }
                && !await check.IsForeignAsync(endpoint, cancellation).ConfigureAwait(false))
            {
                return state;
            }
        }
        return null;
    }

    /// <summary>The cluster answers only when no store needs the member, which can outlast a request.</summary>
    /// <returns>The other members.</returns>
    private async Task<IList<Member>> RemoveUntilUnneededAsync(ulong id, string member)
    {
        var request = new MemberRemoveRequest { ID = id };
        var mayBeChosen = false;
        try
        {
            do
            {
                try
                {
                    var answer = await ChangeAsync(
                        (c, o) => c.MemberRemoveAsync(request, o), timeout: static () => RemovalTimeout)
                        .ConfigureAwait(false);
                    return answer.Members;
                }
                // A node that is behind can miss the member too. So only the list below proves that it has left.
                catch (EtcdException e) when (
                    e.Outcome == RequestOutcome.Unknown || (mayBeChosen && e.Status == StatusCode.NotFound))
                {
                    mayBeChosen = true;
                    await WaitAsync($"Waiting until {member} is removed and no store needs it ({e.Message}). Keep it "
                        + "and its disk. If this lasts, see synod status ...").ConfigureAwait(false);
                }
            }
            while ((await CurrentAsync(withLeaving: true).ConfigureAwait(false)).Any(each => each.ID == id));
            return await CurrentAsync().ConfigureAwait(false);
        }
        catch (EtcdException e) when (mayBeChosen)
        {
            throw new EtcdException(e.Status, RequestOutcome.Unknown, $"{e.Message}; a store may still need {member}, "
                + "so keep it and its disk, even if the list no longer shows it. Repeat this command to wait again");
        }
    }

    private async Task AwaitDrainAsync(Member leaving)
    {
        output.WriteLine(
            "Its S3 content moves to the others. Keep its disk until that is done. Ctrl+C ends only this wait.");
        while (await ReadContentAsync(leaving).ConfigureAwait(false) is var content
            && (content is null ? "Waiting for a member that reports the progress ..." : content.DrainOf(leaving.Name))
                is { } progress)
        {
            await WaitAsync(progress).ConfigureAwait(false);
            await Task.Delay(DrainInterval, cancellation).ConfigureAwait(false);
        }
        output.WriteLine($"The others have the content of {leaving.Name}. You can switch it off.");
    }

    private async Task AwaitVoteAsync(string name)
    {
        while (await FindAsync(name).ConfigureAwait(false) is { IsLearner: true } member)
        {
            await WaitAsync(member.ClientURLs.Count == 0
                ? $"Waiting until {name} has started and copied the keys ..."
                : $"{name} has the keys. Waiting until it votes ...").ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A voter gets its registers and chunks after its vote. An operator may stop another member after this wait.
    /// </summary>
    private async Task AwaitCopiesAsync(string name)
    {
        var weaknesses = (await ReadStateAsync().ConfigureAwait(false))?.WeaknessesOf(name);
        for (var attempt = 1; weaknesses is null && attempt < StateAttemptsMax; attempt++)
        {
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
            weaknesses = (await ReadStateAsync().ConfigureAwait(false))?.WeaknessesOf(name);
        }
        // A full disk, lost chunks and a slow machine need the operator, and not time.
        while (weaknesses?.Exists(static each => each.Cause is not ("disk_full" or "chunks_missing" or "slow")) == true)
        {
            await WaitAsync($"Waiting for {weaknesses[0].Text}").ConfigureAwait(false);
            weaknesses = (await ReadStateAsync().ConfigureAwait(false))?.WeaknessesOf(name) ?? weaknesses;
        }
        output.WriteLine($"{name} votes.");
        if (weaknesses is null)
        {
            output.WriteLine("Its copies may be incomplete. Stop no other member before synod status allows it.");
        }
        weaknesses?.ForEach(each => output.WriteLine($"It does not count as a spare yet: {each.Text}"));
    }

    private Task WaitAsync(string progress)
    {
        if (progress != _progress)
        {
            output.WriteLine(_progress = progress);
        }
        return Task.Delay(PollInterval, cancellation);
    }

    private async Task<IList<Member>> CurrentAsync(bool withLeaving = false) => (await client.CallAnyAsync(
        (invoker, o) => new Cluster.ClusterClient(invoker)
            .MemberListAsync(new() { Linearizable = true, WithLeaving = withLeaving }, o),
        isChange: false, cancellation).ConfigureAwait(false)).Members;

    private async Task<Member> FindAsync(string member, bool withLeaving = false) =>
        (await CurrentAsync(withLeaving).ConfigureAwait(false))
            .FirstOrDefault(m => m.Name == member || IdOf(m) == member || m.PeerURLs.Contains(member))
        ?? throw Refusal($"the cluster has no member {member}; synod member list shows the members");

    private async Task<T> ChangeAsync<T>(
        Func<Cluster.ClusterClient, CallOptions, AsyncUnaryCall<T>> call, string withoutQuorum = QuorumAdvice,
        Func<TimeSpan>? timeout = null)
    {
        while (true)
        {
            try
            {
                return await client.CallAnyAsync((i, o) => call(new(i), o), isChange: true, cancellation, timeout)
                    .ConfigureAwait(false);
            }
            catch (EtcdException e) when (e.Message.Contains("still in progress", StringComparison.Ordinal))
            {
                await WaitAsync("Waiting until the previous change is complete, and the voters have every store. A "
                    + "drained or faulty voter does not count; synod status names it ...").ConfigureAwait(false);
            }
            catch (EtcdException e) when (e.Message.Contains("not enough started", StringComparison.Ordinal))
            {
                throw Refusal(withoutQuorum);
            }
        }
    }
}
