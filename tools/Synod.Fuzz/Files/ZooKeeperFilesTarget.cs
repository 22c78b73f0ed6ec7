using Synod.Api.ZooKeeper.Import;
using Synod.Fuzz.Clients;
using Synod.Simulator.Tree;
using Synod.ZooKeeper.Protocol;

namespace Synod.Fuzz.Files;

/// <summary>
/// The files of ZooKeeper. The first part of the input is a snapshot, which gets its checksum. Each further part is an
/// operation and its transaction. An import must be refused, or give a tree whose snapshot a member accepts.
/// </summary>
internal sealed class ZooKeeperFilesTarget : FuzzTarget
{
    private const int PartsMax = 32;
    private const long Session = 7;
    private const int SnapshotMagic = 0x5A4B_534E;

    public override string Name => "zookeeper-files";

    public override string[] Assemblies => ["Synod.Api.ZooKeeper", "Synod.ZooKeeper"];

    public override IEnumerable<string> Words => ["/zookeeper/quota", "\u0080\0\0\0\0\0\0\0", "\u00ff\0\0\0\0\0\0\u0009"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        Parts.Join(
            Bytes(
            [
                SnapshotMagic, 2, 0L, 1, Session, 4000, 1, 1L, new Ace[] { new(1, "digest", "a:b") }, .. Node(""),
                .. Node("/zookeeper"), .. Node("/zookeeper/quota"), .. Node("/a", acl: 1),
                .. Node("/a/b", owner: Session), "/",
            ]),
            Bytes((int)OpCode.Create, "/c", "data", Ace.Open, true, 1),
            Bytes((int)OpCode.CreateTtl, "/t", null, Ace.Open, 2, 9L),
            Bytes((int)OpCode.SetData, "/a", "more", 1),
            Bytes((int)OpCode.SetAcl, "/a", Ace.Open, 1),
            Bytes((int)OpCode.Multi, 1, (int)OpCode.Delete, Bytes("/t")),
            Bytes((int)OpCode.CloseSession, 1, "/c")),
    ];

    protected override bool Run(byte[] input)
    {
        var (tree, parts, zxid) = (new ImportedTree(), Parts.Split(input, PartsMax), 1L);
        try
        {
            using var snapshot = new MemoryStream([.. parts[0], .. Bytes((long)JuteStream.Adler32(parts[0]))]);
            tree.ReadSnapshot(new JuteStream(snapshot));
            foreach (var part in parts.Skip(1))
            {
                var reader = new JuteReader(part);
                tree.Replay((OpCode)reader.Int(), reader.Rest, Session, ++zxid, time: 0);
            }
            ZooKeeperTarget.RequireSnapshot(tree.Finish(zxid, []));
            return true;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            return false;
        }
    }

    private static object[] Node(string path, long acl = -1, long owner = 0) =>
        [path, "", acl, 1L, 1L, 0L, 0L, 0, 0, 0, owner, 1L];

    private static byte[] Bytes(params object?[] fields) => Call.FrameOf(fields)[Frames.LengthBytes..];
}
