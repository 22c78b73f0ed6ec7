using System.Text.Json;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Hosting.Certificates;
using Synod.KeyValue.Access;
using Synod.Node.Checkup;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Transport.Tls;

namespace Synod.Server.Setup.Deploy;

/// <summary>The cluster has refused a call, or has not answered it.</summary>
internal sealed class ClusterException(string reason) : IOException(reason);

/// <summary>All calls of a deployment to its cluster. They run the code of the commands with the same names.</summary>
/// <param name="certificates">The operator's files. Each call reads them, because they can be replaced.</param>
/// <param name="members">The members to ask, in this order.</param>
/// <param name="cancellation">Ends a call.</param>
internal sealed class ClusterAccess(
    string certificates, IReadOnlyList<PlannedMember> members, CancellationToken cancellation)
{
    private const string Down = "down";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>The checks that show a cluster below full strength.</summary>
    private static readonly string[] s_weaknesses =
    [
        "absent", "apply_stalled", "changing", "chunks_missing", "copied", "cut_off", "disk_full", "disk_stalled", Down,
        "drained", "incomplete", "link_blocked", "no_link", "slow", "stopped", "unavailable", "unproved",
    ];

    /// <summary>Needs a majority.</summary>
    public async Task<IList<Member>> ListAsync(bool withLeaving)
    {
        var request = new MemberListRequest { Linearizable = true, WithLeaving = withLeaving };
        IList<Member> found = [];
        await RunAsync(actions => actions.RunAsync(ReadAsync, isChange: false, cancellation)).ConfigureAwait(false);
        return found;

        async Task ReadAsync(ClusterCalls calls)
        {
            var answer = await calls.ReadAsync((i, o) => new Cluster.ClusterClient(i).MemberListAsync(request, o))
                .ConfigureAwait(false);
            found = answer.Members;
        }
    }

    public static IEnumerable<Weakness> WeaknessesIn(IEnumerable<Finding> findings) =>
        from finding in findings
        where s_weaknesses.Contains(finding.Check) || finding is { Check: "unchecked", Member: "" }
        select new Weakness(
            finding.Member, finding.Check == Down, $"{finding.Member}: {finding.Problem}".TrimStart(':', ' '));

    public async Task<List<Finding>> CheckAsync()
    {
        using var output = new StringWriter();
        await ActionsOf(output, TextWriter.Null).CheckAsync(json: true, [], cancellation).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested(); // An interrupted check prints no finding.
        return
        [
            .. output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => CheckCall.FindingOf(JsonElement.Parse(line))),
        ];
    }

    public async Task<MemberTrust[]> AskTrustAsync()
    {
        try
        {
            return await ActionsOf(TextWriter.Null, TextWriter.Null).Trust.AskAsync(cancellation).ConfigureAwait(false);
        }
        catch (UserErrorException e)
        {
            throw new ClusterException(e.Message);
        }
    }

    public Task DrainAsync(string member, bool isUndo) =>
        RunAsync(actions => actions.DrainAsync(member, isUndo, cancellation));

    public Task AddAsync(PlannedMember member) => RunAsync(actions => actions.MemberAsync(
        each => each.AddAsync(member.Name, member.PeerUrl.ToString(), staysLearner: false, waits: false),
        isChange: true, cancellation));

    public Task RemoveAsync(string member, TextWriter progress) => RunAsync(
        actions => actions.MemberAsync(each => each.RemoveAsync(member), isChange: true, cancellation), progress);

    private async Task RunAsync(Func<ClientActions, Task<int>> action, TextWriter? output = null)
    {
        using var error = new StringWriter();
        if (await action(ActionsOf(output ?? TextWriter.Null, error)).ConfigureAwait(false) != ExitCode.Ok)
        {
            throw new ClusterException(error.ToString().Trim().Replace("synod: ", "", StringComparison.Ordinal));
        }
    }

    private ClientActions ActionsOf(TextWriter output, TextWriter error)
    {
        if (members.Count == 0)
        {
            throw new ClusterException("no member runs");
        }
        var authority = new CertificateAuthority(certificates);
        List<Uri> endpoints =
            [.. members.Select(static each => new Uri(each.UrlOf("https", PlannedMember.ClientPort)))];
        return new ClientActions(endpoints, Timeout, output, error)
        {
            Credentials = UserFiles.Use(() => new ClientCredentials(new SynodClientOptions
            {
                AuthorityFile = authority.AuthorityFile,
                CertificateFile = authority.CertificateFileOf(AccessState.Root),
                KeyFile = authority.KeyFileOf(AccessState.Root),
            })),
        };
    }
}
