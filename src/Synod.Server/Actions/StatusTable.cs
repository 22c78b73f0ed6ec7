using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Synod.Client.Etcd;
using Synod.Hosting.Cluster;
using Synod.Node.Strength;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;
using Synod.Server.Setup;

namespace Synod.Server.Actions;

/// <summary>
/// The output of <c>synod status</c>: a row for each member, and for each endpoint that belongs to no member.
/// </summary>
internal sealed class StatusTable(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, TextWriter output, TextWriter error)
{
    private const string Connected = "connected";
    private const string Starting = "starting";

    /// <summary>The others can elect a new leader while the command waits for a frozen one.</summary>
    private static readonly TimeSpan OutdatedAfter = TimeSpan.FromSeconds(3);

    private static readonly string[] Headings =
        ["ENDPOINT", "ID", "NAME", "VERSION", "API", "ROLE", "TERM", "INDEX", "DB SIZE", "STATE"];

    private readonly OneCluster _cluster = new();

    public ClusterFolder? Folder { get; init; }

    public async Task<int> PrintAsync(bool json, CancellationToken cancellation)
    {
        using var client = new EtcdClient(endpoints, timeout, credentials: credentials);
        var watch = Stopwatch.StartNew();
        var given = await Task.WhenAll(endpoints.Select(endpoint => AskAsync(client, endpoint, cancellation)))
            .ConfigureAwait(false);
        Array.ForEach(given, row => _cluster.Require(row.Address, row.Cluster));
        var rows = await WithMembersAsync(client, given, cancellation).ConfigureAwait(false);
        if (watch.Elapsed >= OutdatedAfter && rows.Any(static row => row.Failure is not null))
        {
            rows = await Task.WhenAll(rows.Select(row => RenewAsync(client, row, cancellation))).ConfigureAwait(false);
        }
        if (json)
        {
            foreach (var row in rows)
            {
                output.WriteLine(Json(row));
            }
        }
        else if (rows.Any(row => row.Status is not null || row.State is not null))
        {
            await PrintTableAsync(rows).ConfigureAwait(false);
        }
        foreach (var row in rows.Where(row => row.Failure is not null))
        {
            var isNamed = row.Endpoint is null || row.Failure!.Contains(row.Address, StringComparison.Ordinal);
            var line = isNamed ? $"synod: {row.Failure}" : $"synod: {row.Address}: {row.Failure}";
            error.WriteLine(line);
        }
        return rows.All(row => row.Failure is null) ? ExitCode.Ok : ExitCode.Failed;
    }

    // The first endpoint that answers lists the members. Members that were not given as endpoints are asked at the
    // client addresses in that list.
    private async Task<Row[]> WithMembersAsync(EtcdClient client, Row[] given, CancellationToken cancellation)
    {
        if (!given.Any(row => row.Status is not null))
        {
            return given;
        }
        Member[] members;
        try
        {
            var list = await client.MemberListAsync(cancellation).ConfigureAwait(false);
            members = [.. list.Members.OrderBy(member => member.Name, StringComparer.Ordinal)];
        }
        catch (Exception exception) when (exception is EtcdException or OperationCanceledException)
        {
            // The endpoints that were given have answered, so their rows are still printed.
            error.WriteLine("synod: cannot list the members: " + exception.Message);
            return given;
        }
        var rows = await Task.WhenAll(members.Select(member => OfMemberAsync(client, member, given, cancellation)))
            .ConfigureAwait(false);
        var others = given.Where(row => !rows.Any(shown => shown.Endpoint == row.Endpoint));
        return [.. rows, .. others];
    }

    /// <summary>An address such as localhost can lead to another member, or even to another cluster.</summary>
    private async Task<Row> OfMemberAsync(EtcdClient client, Member member, Row[] given, CancellationToken cancellation)
    {
        var own = given.Where(asked => asked.Member == member.ID).MaxBy(static asked => asked.Status is not null);
        Row? silent = null;
        foreach (var url in member.ClientURLs)
        {
            if (own?.Status is not null || !Uri.TryCreate(url, UriKind.Absolute, out var endpoint))
            {
                continue;
            }
            var row = Array.Find(given, asked => asked.Endpoint == endpoint)
                ?? await AskAsync(client, endpoint, cancellation).ConfigureAwait(false);
            if (row.Member is null)
            {
                silent = row;
            }
            else if (row.Member == member.ID && !_cluster.Excludes(row.Cluster))
            {
                own = row;
            }
        }
        return (own ?? silent ?? WithoutAddress(member, given)) with { Name = member.Name };
    }

    /// <summary>An embedded member needs no client address. The members that have answered tell if it runs.</summary>
    private static Row WithoutAddress(Member member, Row[] given)
    {
        var id = member.ID.ToString("x", CultureInfo.InvariantCulture);
        if (Array.Find(given, row => row.State?.Connected?.Contains(id) == true)?.Status is { } witness)
        {
            var role = member.IsLearner ? "learner" : witness.Leader == member.ID ? "leader" : "follower";
            return new Row(null, null, null) { Heard = (id, role), HasForeignAddress = member.ClientURLs.Count > 0 };
        }
        if (member.ClientURLs.Count > 0)
        {
            return new Row(null, null, $"{member.Name}: the member is not connected to the given endpoints, and "
                + $"another server answers at its client address {string.Join(", ", member.ClientURLs)}");
        }
        return new Row(null, null, given.Any(static row => row.State?.Connected is not null)
            ? $"{member.Name}: the member has no client address, and is not connected to the given endpoints. "
                + "If it was just added, start it"
            : $"{member.Name}: the member has not announced a client address yet");
    }

    private static async Task<Row> RenewAsync(EtcdClient client, Row row, CancellationToken cancellation)
    {
        if (row is not { Status: not null, Endpoint: { } endpoint } || cancellation.IsCancellationRequested)
        {
            return row;
        }
        var renewed = await AskAsync(client, endpoint, cancellation).ConfigureAwait(false);
        // An address of a load balancer can lead to another member each time.
        return renewed.Member == row.Member ? renewed with { Name = row.Name } : row;
    }

    private static async Task<Row> AskAsync(EtcdClient client, Uri endpoint, CancellationToken cancellation)
    {
        try
        {
            // The status needs the apply thread. The page still answers when a disk blocks that thread.
            var state = client.ReadPageAsync(endpoint, client.StatePath, MemberState.Read, cancellation);
            var identity = EndpointIdentity.ReadAsync(client, endpoint, cancellation);
            try
            {
                var status = await client.StatusAsync(endpoint, cancellation).ConfigureAwait(false);
                return new Row(endpoint, status, null)
                {
                    Version = await client.ProductVersionAsync(endpoint, cancellation).ConfigureAwait(false) ?? "",
                    State = await state.ConfigureAwait(false),
                    Identity = await identity.ConfigureAwait(false),
                };
            }
            catch (EtcdException exception)
            {
                var page = await state.ConfigureAwait(false);
                return new Row(endpoint, null, FailureText.Of(exception))
                {
                    // Before its first start has ended, a member can have no users, and so refuses the status.
                    State = exception.Status == Grpc.Core.StatusCode.DeadlineExceeded || page?.Phase == Starting
                        ? page
                        : null,
                    Identity = await identity.ConfigureAwait(false),
                };
            }
        }
        catch (OperationCanceledException)
        {
            return new Row(endpoint, null, "interrupted");
        }
    }

    private async Task PrintTableAsync(Row[] rows)
    {
        var lines = new List<string[]> { Headings };
        foreach (var row in rows)
        {
            lines.Add(row.Status is { } status ? Cells(row, status)
                : row.Heard is var (id, role) ? [row.Address, id, row.Name, "-", "-", role, "-", "-", "-", Connected]
                : row.State is { Phase: var phase }
                    ? [row.Address, "", row.Name, "-", "-", RoleOf(phase), "-", "-", "-", phase]
                : JudgeOf(rows)?.CauseOf(row.Name) is { } cause
                    ? [row.Address, "", row.Name, "-", "-", Starting, "-", "-", "-", cause]
                : [row.Address, "", row.Name, "", "", "unreachable"]);
            if (row.Status is { Errors.Count: > 0 } faulty)
            {
                var errors = string.Join(", ", faulty.Errors.Select(text => WithMemberName(text, rows)));
                error.WriteLine($"synod: {row.Address} reports: {errors}");
            }
        }
        foreach (var line in Columns.Align(lines))
        {
            output.WriteLine(line);
        }
        // Scripts read one member from each line of the output, so these lines go to the error stream.
        foreach (var note in NotesOn(rows))
        {
            error.WriteLine(FolderHints.Reword(note, Folder));
        }
    }

    private static IEnumerable<string> NotesOn(Row[] rows)
    {
        foreach (var line in JudgeOf(rows)?.Content?.Describe() ?? [])
        {
            yield return line;
        }
        foreach (var row in rows.Where(static row => row.State is { Problem.Length: > 0 }))
        {
            yield return $"{(row.Name == "?" ? row.Address : row.Name)} is not ready: {row.State!.Problem}";
        }
        foreach (var row in rows.Where(static row => row.Heard is not null))
        {
            yield return row.HasForeignAddress
                ? $"Another server answers at the client address of {row.Name}, so only its connection to other "
                    + "members is known. Correct its --advertise-client-urls."
                : $"{row.Name} has no client address, so only its connection to other members is known.";
        }
        if (rows.Where(static row => row.State is { CanFoundAgain: true }).ToList() is [_, ..] founders)
        {
            yield return $"The settings of {string.Join(", ", founders.Select(static row => row.Name))} could found a "
                + "second cluster after the loss of a disk. Restart each without --initial-cluster-state new, or "
                + "without Init in an application." + StrengthRules.DrainFirst;
        }
        if (rows.Where(static row => row.State is { LeaderPriority: > 0 }).ToList() is [_, ..] preferred)
        {
            var priorities = preferred.Select(static row => $"{row.Name} has {row.State!.LeaderPriority}");
            yield return $"Leader priorities: {string.Join(", ", priorities)}.";
        }
        foreach (var weakness in JudgeOf(rows)?.WeaknessTexts ?? [])
        {
            yield return $"Below full strength: {weakness}";
        }
        foreach (var warning in StatesOf(rows).FirstOrDefault()?.WarningTexts ?? [])
        {
            yield return $"Warning: {warning}";
        }
        // The member that has just taken a backup knows it first.
        if (StatesOf(rows).Where(static state => state.Backup is not null)
            .MinBy(static state => state.BackupAgeSeconds ?? long.MaxValue)?.BackupText is { } backup)
        {
            yield return backup;
        }
        if (LeaderOf(rows) is { FailuresTolerated: var failures } best)
        {
            yield return failures == 0
                ? "The cluster cannot take the failure of a ready member now."
                : $"The cluster can take {failures} {(failures == 1 ? "failure" : "failures")} now."
                    + (best.HasFullDisk ? " Writes can take one less for each full disk." : "");
        }
    }

    private static MemberState? LeaderOf(Row[] rows) =>
        rows.Where(static row => row.Status is { } status && RoleOf(status) == "leader")
            .Select(static row => row.State).MinBy(static state => state?.IsCutOff != false);

    /// <summary>The leader comes first. A member that is cut off comes last, because it knows least.</summary>
    private static IEnumerable<MemberState> StatesOf(Row[] rows) =>
        rows.Select(static row => row.State).Prepend(LeaderOf(rows)).OfType<MemberState>()
            .OrderBy(static state => state.IsCutOff);

    private static MemberState? JudgeOf(Row[] rows) =>
        StatesOf(rows).FirstOrDefault(static state => state.Weaknesses is not null);

    /// <summary>The API has etcd's text for an alarm, with a decimal id. The table has hexadecimal ones.</summary>
    private static string WithMemberName(string text, Row[] rows)
    {
        if (text.Split(' ', ':') is not ["memberID", var number, "alarm", var kind]
            || !ulong.TryParse(number, CultureInfo.InvariantCulture, out var id))
        {
            return text;
        }
        var name = Array.Find(rows, row => row.Status?.Header?.MemberId == id)?.Name;
        return $"alarm {kind} of member {id.ToString("x", CultureInfo.InvariantCulture)}"
            + (name is null ? "" : $" ({name})")
            + ". Writes are refused; see docs/operate/troubleshooting.md#writes-are-refused";
    }

    private static string[] Cells(Row row, StatusResponse status)
    {
        var culture = CultureInfo.InvariantCulture;
        var id = status.Header?.MemberId ?? 0;
        return
        [
            row.Address,
            id.ToString("x", culture),
            row.Name,
            row.Version,
            status.Version,
            RoleOf(status),
            status.RaftTerm.ToString(culture),
            status.RaftIndex.ToString(culture),
            Columns.SizeText(status.DbSize),
            row.State is { IsDrained: true } ? "drained" : row.State?.Phase ?? "",
        ];
    }

    /// <summary>The role of a member that answers only its page.</summary>
    private static string RoleOf(string phase) => phase == Starting ? Starting : "stalled";

    private static string RoleOf(StatusResponse status) => status switch
    {
        { IsLearner: true } => "learner",
        { Leader: 0 } => "no leader",
        _ when status.Leader == status.Header?.MemberId => "leader",
        _ => "follower",
    };

    private static string Json(Row row) => JsonText.Write(json =>
    {
        json.WriteString("endpoint", row.Address);
        json.WriteString("name", row.Name);
        if (row.Heard is var (id, role))
        {
            json.WriteString("id", id);
            json.WriteString("role", role);
            json.WriteString("state", Connected);
            return;
        }
        if (row.Status is not { } status)
        {
            json.WriteString("failure", row.Failure);
            WriteState(json, row.State);
            return;
        }
        json.WriteString("id", (status.Header?.MemberId ?? 0).ToString("x", CultureInfo.InvariantCulture));
        json.WriteString("version", row.Version);
        json.WriteString("api", status.Version);
        json.WriteString("role", RoleOf(status));
        json.WriteNumber("term", status.RaftTerm);
        json.WriteNumber("index", status.RaftIndex);
        json.WriteNumber("revision", status.Header?.Revision ?? 0);
        json.WriteNumber("dbSize", status.DbSize);
        WriteState(json, row.State);
    });

    private static void WriteState(Utf8JsonWriter json, MemberState? state)
    {
        if (state is null)
        {
            return;
        }
        json.WriteString("state", state.Phase);
        json.WriteString("problem", state.Problem);
        json.WriteNumber("failuresTolerated", state.FailuresTolerated);
        json.WriteBoolean("canFoundAgain", state.CanFoundAgain);
        json.WriteBoolean("drained", state.IsDrained);
        json.WriteNumber("leaderPriority", state.LeaderPriority);
        WriteIfKnown("weaknesses", state.Weaknesses);
        WriteIfKnown("warnings", state.Warnings);
        WriteIfKnown("backup", state.Backup);
        WriteIfKnown("content", state.Content?.Json);

        void WriteIfKnown(string name, JsonElement? value)
        {
            if (value is { } known)
            {
                json.WritePropertyName(name);
                known.WriteTo(json);
            }
        }
    }

    private sealed record Row(Uri? Endpoint, StatusResponse? Status, string? Failure)
    {
        public string Name { get; init; } = "?";

        /// <summary>The Synod version; empty if the node reports none.</summary>
        public string Version { get; init; } = "";

        /// <summary>Null if the node reports none.</summary>
        public MemberState? State { get; init; }

        /// <summary>What another member knows of a running member that cannot be asked.</summary>
        public (string Id, string Role)? Heard { get; init; }

        public bool HasForeignAddress { get; init; }

        public EndpointIdentity? Identity { get; init; }

        /// <summary>The member that has answered, or null.</summary>
        public ulong? Member => Status?.Header?.MemberId ?? (Identity is { Member: not 0 } ? Identity.Member : null);

        public ClusterMark? Cluster =>
            Identity?.Cluster ?? (Status?.Header is { ClusterId: not 0 and var id } ? new ClusterMark(id, 0) : null);

        public string Address => Endpoint?.Authority ?? "?";
    }
}
