using System.Globalization;
using Synod.Contracts.Messages;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Undo.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.Server.Undo.Parts;

/// <summary>The fields of a node's <c>Stat</c> that an undo needs.</summary>
/// <param name="Mzxid">The last change of its data.</param>
/// <param name="Version">The version of its data.</param>
/// <param name="Creations">The next sequence number of its children.</param>
/// <param name="IsEphemeral">Whether a session owns it.</param>
internal readonly record struct NodeStat(long Mzxid, int Version, long Creations, bool IsEphemeral)
{
    public static NodeStat Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new JuteReader(bytes);
        var (_, mzxid, _, _) = (reader.Long(), reader.Long(), reader.Long(), reader.Long());
        var (version, childVersion, _, owner) = (reader.Int(), reader.Int(), reader.Int(), reader.Long());
        var (_, children) = (reader.Int(), reader.Int());
        return new(mzxid, version, unchecked((uint)(childVersion + children)) / 2, owner != 0);
    }
}

/// <summary>Writes the steps of a <see cref="TreePart"/>. A node that exists keeps its ACL.</summary>
/// <param name="client">The session.</param>
/// <param name="nodeOf">Reads the node of a saved entry.</param>
/// <param name="sequenceOf">The sequence number in the name of a saved node, or null.</param>
internal sealed class TreeWriter(TreeClient client, Func<Entry, Znode> nodeOf, Func<byte[], long?> sequenceOf)
{
    /// <summary>Each number costs a creation and a deletion.</summary>
    private const long SkippedNumbersMax = 10_000_000;
    private const int NumbersPerMulti = 250;

    /// <summary>The names of sequential nodes end with so many digits.</summary>
    public const int SequenceDigits = 10;

    public async Task<Outcome[]> WriteAsync(List<Step> steps)
    {
        List<Outcome> outcomes = [];
        // The counter of a parent is raised when it exists, and before its numbered children return.
        foreach (var run in Batches.Of(steps, steps.Count, long.MaxValue, static _ => 0, BelongTogether))
        {
            var number = run.Max(NumberOf);
            var raised = number is null
                ? Outcome.Done
                : await RaiseAsync(Paths.ParentOf(run[0].Name).ToArray(), number.Value + 1).ConfigureAwait(false);
            outcomes.AddRange(
                raised == Outcome.Done ? await WriteRunAsync(run).ConfigureAwait(false) : run.Select(_ => raised));
        }
        return [.. outcomes];
    }

    private static Outcome OutcomeOf(ErrorCode error) => error switch
    {
        ErrorCode.Ok => Outcome.Done,
        ErrorCode.NodeExists or ErrorCode.BadVersion => Outcome.Conflict,
        ErrorCode.NoNode => Outcome.Conflict with { Message = "it or its parent does not exist" },
        ErrorCode.NotEmpty => Outcome.Refused("it has children that stay"),
        ErrorCode.NoAuth => Outcome.Refused("an ACL or a permission forbids it"),
        ErrorCode.QuotaExceeded => throw new UserErrorException("the tree of ZooKeeper is full", ExitCode.Failed),
        _ => Outcome.Refused($"{error}"),
    };

    private static TreeRequest Create(Znode node)
    {
        var (op, mode) = node.Kind switch
        {
            NodeKind.Container => (OpCode.CreateContainer, CreateMode.Container),
            NodeKind.Ttl => (OpCode.CreateTtl, CreateMode.Ttl),
            _ => (OpCode.Create, CreateMode.Persistent),
        };
        return TreeRequest.Of(op, node.Path, body =>
        {
            body.BufferOrNull(node.Data);
            body.Raw(node.Acl);
            body.Int((int)mode);
            if (node.Kind == NodeKind.Ttl)
            {
                body.Long(node.Owner);
            }
        });
    }

    private static TreeRequest Delete(byte[] path, int version) =>
        TreeRequest.Of(OpCode.Delete, path, body => body.Int(version));

    private long? NumberOf(Step step) => step.Present is null ? sequenceOf(step.Name) : null;

    private bool BelongTogether(Step first, Step next) => NumberOf(first) is null
        ? NumberOf(next) is null
        : NumberOf(next) is not null && Paths.ParentOf(first.Name).SequenceEqual(Paths.ParentOf(next.Name));

    /// <summary>
    /// A write can depend only on the version, which begins again when a node is deleted and created. So the zxid is
    /// compared just before.
    /// </summary>
    private async Task<Outcome[]> WriteRunAsync(List<Step> steps)
    {
        var existing = steps.FindAll(static step => step.Present is not null);
        var reads = existing.ConvertAll(static step => TreeRequest.Read(OpCode.Exists, step.Name));
        var stats = await client.CallAsync(reads).ConfigureAwait(false);
        var changed = existing.Zip(stats)
            .Where(static each => each.Second.Error != ErrorCode.Ok
                || NodeStat.Read(each.Second.Body.Span).Mzxid != NodeStat.Read(each.First.Present!.Data).Mzxid)
            .Select(static each => each.First).ToHashSet();
        var requests = steps.Where(step => !changed.Contains(step)).Select(RequestOf);
        var replies = new Queue<TreeReply>(await client.CallAsync([.. requests]).ConfigureAwait(false));
        return
        [
            .. steps.Select(step => changed.Contains(step) ? Outcome.Conflict : OutcomeOf(replies.Dequeue().Error)),
        ];
    }

    private TreeRequest RequestOf(Step step) => step switch
    {
        ({ } saved, null) => Create(nodeOf(saved)),
        ({ } saved, { } present) => TreeRequest.Of(OpCode.SetData, step.Name, body =>
        {
            body.BufferOrNull(nodeOf(saved).Data);
            body.Int(NodeStat.Read(present.Data).Version);
        }),
        _ => Delete(step.Name, NodeStat.Read(step.Present!.Data).Version),
    };

    /// <summary>
    /// A parent that was deleted counts from 0 again. New children would sort before the old ones, and the first equal
    /// name would stop all creations. Only a creation raises the counter, so one multi creates and deletes a child.
    /// </summary>
    private async Task<Outcome> RaiseAsync(byte[] parent, long wanted)
    {
        var stat = await client.CallAsync(TreeRequest.Read(OpCode.Exists, parent)).ConfigureAwait(false);
        if (stat.Error != ErrorCode.Ok)
        {
            return OutcomeOf(stat.Error);
        }
        var missing = wanted - NodeStat.Read(stat.Body.Span).Creations;
        if (missing > SkippedNumbersMax)
        {
            return Outcome.Refused(string.Create(
                CultureInfo.InvariantCulture,
                $"the sequence of its parent would have to skip more than {SkippedNumbersMax} numbers"));
        }
        byte[] child = [.. Paths.IsRoot(parent) ? [] : parent, .. "/synod-undo"u8];
        TreeRequest[] pair = [Create(new Znode(child, null, Acls.Open)), Delete(child, Write.AnyVersion)];
        for (; missing > 0; missing -= NumbersPerMulti)
        {
            var multi = new ByteWriter();
            var pairs = Enumerable.Repeat(pair, (int)Math.Min(missing, NumbersPerMulti));
            foreach (var (op, body) in pairs.SelectMany(static each => each))
            {
                multi.Part(op);
                multi.Raw(body);
            }
            multi.EndOfParts();
            var reply = await client.CallAsync(new TreeRequest(OpCode.Multi, multi.Span.ToArray()))
                .ConfigureAwait(false);
            var error = reply.Error == ErrorCode.Ok ? Frames.FailureOfParts(new(reply.Body.Span)).Error : reply.Error;
            if (error != ErrorCode.Ok)
            {
                return Outcome.Refused($"the sequence number of its parent cannot be raised: {error}");
            }
        }
        return Outcome.Done;
    }
}
