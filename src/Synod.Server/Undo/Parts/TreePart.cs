using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Stores.Logs;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Undo.Clients;
using Synod.Server.Undo.Files;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Snapshots;
using Synod.ZooKeeper.Tree;

namespace Synod.Server.Undo.Parts;

/// <summary>
/// A subtree of ZooKeeper. The nodes above it return too if they are missing, but always count as equal otherwise. The
/// data of a saved entry is its <see cref="NodeRecord"/>, and that of a present one is its <c>Stat</c>.
/// </summary>
internal sealed class TreePart : Part
{
    /// <summary>A node can have 1 MiB, so this bounds the memory.</summary>
    private const int ReadsInFlightMax = 64;

    private readonly byte[] _root;
    private readonly DateTimeOffset _now;
    private readonly TreeClient _client;
    private readonly NodeTable _acls = new(new BytesComparer(0));
    private readonly List<Entry> _above = [];

    /// <summary>The next sequence number of each saved parent.</summary>
    private readonly DiskMap _counters = new();

    public TreePart(string path, Target target, DateTimeOffset now)
        : base("zookeeper", $"ZooKeeper subtree {path}", target)
    {
        _root = Encoding.UTF8.GetBytes(path.Length > 1 && path.EndsWith('/') ? path[..^1] : path);
        _now = now;
        _client = new TreeClient(target, _root);
        if (!Paths.IsValid(_root))
        {
            throw new UserErrorException(["--zookeeper takes a path such as /shop, or / for the whole tree"]);
        }
    }

    public override void Read(StoreName store, ArchiveReader archive)
    {
        if (store is not { HasLog: true, Text: TreeState.Name })
        {
            return;
        }
        if (LogPart.ReadLabel(archive, skipped: 0).FormatVersion != TreeCursor.FormatVersion)
        {
            throw new BackupException("the tree in the backup needs a newer version of Synod");
        }
        var (slices, slice) = (LogPart.SlicesOf(archive), new ByteWriter());
        var builder = new TreeBuilder(TreeState.Create(0)) { TakeNode = Add };
        for (var hasMore = true; hasMore; slice.Clear())
        {
            hasMore = slices.WriteSlice(slice, int.MaxValue);
            archive.Require(builder.Take(slice.Memory) is null);
        }
        if (Saved.Read().Any())
        {
            _above.ForEach(Saved.Add);
        }
    }

    public override async Task ListAsync(SortedEntries present)
    {
        foreach (var (path, _, _) in _above)
        {
            if (await ReadAsync(OpCode.Exists, [path]).ConfigureAwait(false) is [var (_, stat)])
            {
                present.Add(new Entry(path, [], stat.ToArray()));
            }
        }
        Stack<byte[]> open = new([_root]);
        while (open.Count > 0)
        {
            var paths = Enumerable.Range(0, Math.Min(open.Count, ReadsInFlightMax)).Select(_ => open.Pop()).ToList();
            foreach (var (path, body) in await ReadAsync(OpCode.GetData, paths).ConfigureAwait(false))
            {
                present.Add(PresentOf(path, body.Span));
            }
            foreach (var (path, body) in await ReadAsync(OpCode.GetChildren, paths).ConfigureAwait(false))
            {
                PushChildren(open, path, body.Span);
            }
        }
        await _client.CloseAsync().ConfigureAwait(false); // The session would not outlast the confirmation.
    }

    public override Task<Outcome[]> WriteAsync(List<Step> steps) =>
        Target.WriteAsync(() => new TreeWriter(_client, NodeOf, SequenceOf).WriteAsync(steps));

    public override async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync().ConfigureAwait(false);
        _counters.Dispose();
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private static bool Contains(ReadOnlySpan<byte> root, ReadOnlySpan<byte> path) =>
        Paths.IsRoot(root) || (path.StartsWith(root) && path[root.Length..] is [] or [Paths.Separator, ..]);

    private static Entry PresentOf(byte[] path, ReadOnlySpan<byte> reply)
    {
        var reader = new JuteReader(reply);
        var digest = SHA256.HashData(reader.Buffer());
        return Paths.IsBuiltIn(path) ? Entry.Removal(path)
            : NodeStat.Read(reader.Rest).IsEphemeral ? Entry.Skipped(path, Verdict.Ephemeral)
            : new Entry(path, digest, reader.Rest.ToArray());
    }

    private static void PushChildren(Stack<byte[]> open, byte[] parent, ReadOnlySpan<byte> reply)
    {
        var reader = new JuteReader(reply);
        for (var count = reader.Count(); count > 0; count--)
        {
            open.Push([.. Paths.IsRoot(parent) ? [] : parent, Paths.Separator, .. reader.Buffer()]);
        }
    }

    private void Add(Znode node)
    {
        var isInside = Contains(_root, node.Path);
        if (!isInside && !Contains(node.Path, _root))
        {
            return;
        }
        if (node.Children > 0)
        {
            _counters.Set(node.Path, BitConverter.GetBytes(node.Creations));
        }
        if (Paths.IsBuiltIn(node.Path))
        {
            return;
        }
        var record = new ByteWriter(256);
        NodeRecord.Write(node, record);
        if (!isInside)
        {
            _above.Add(new Entry(node.Path, [], record.Span.ToArray()));
            return;
        }
        Saved.Add(node switch
        {
            { Kind: NodeKind.Ephemeral } => Entry.Skipped(node.Path, Verdict.Ephemeral),
            { Kind: NodeKind.Ttl } when node.SweptAfter <= _now.ToUnixTimeMilliseconds() =>
                Entry.Skipped(node.Path, Verdict.Expired),
            _ => new Entry(node.Path, SHA256.HashData(node.Data ?? []), record.Span.ToArray()),
        });
    }

    private Znode NodeOf(Entry saved)
    {
        var reader = new JuteReader(saved.Data);
        return NodeRecord.Read(ref reader, _acls);
    }

    /// <summary>Digits that the parent cannot have given out, such as a time, are no sequence number.</summary>
    private long? SequenceOf(byte[] path) =>
        Paths.NameOf(path) is { Length: >= TreeWriter.SequenceDigits } name
        && long.TryParse(
            name[^TreeWriter.SequenceDigits..], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && _counters.Find(Paths.ParentOf(path)) is { } counter && number < BitConverter.ToInt32(counter)
            ? number
            : null;

    /// <summary>The replies for the nodes that exist.</summary>
    private async Task<List<(byte[] Path, ReadOnlyMemory<byte> Body)>> ReadAsync(OpCode op, List<byte[]> paths)
    {
        var replies = await _client.CallAsync(paths.ConvertAll(path => TreeRequest.Read(op, path)))
            .ConfigureAwait(false);
        List<(byte[], ReadOnlyMemory<byte>)> found = [];
        foreach (var (path, (error, body)) in paths.Zip(replies))
        {
            if (error == ErrorCode.Ok)
            {
                found.Add((path, body));
            }
            else if (error != ErrorCode.NoNode)
            {
                var advice = error == ErrorCode.NoAuth ? ". Log in as root, or with the --user that its ACL names" : "";
                throw new UserErrorException($"{Show(path)} cannot be read: {error}{advice}", ExitCode.Failed);
            }
        }
        return found;
    }
}
