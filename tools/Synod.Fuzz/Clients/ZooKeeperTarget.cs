using System.Buffers.Binary;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Fuzz.Nodes;
using Synod.Simulator.Tree;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Fuzz.Clients;

/// <summary>
/// The requests of a ZooKeeper client. Each part of the input is one. Each must be answered, or the connection closed.
/// Afterwards the tree must serve another client, and its snapshot must give the same tree.
/// </summary>
internal sealed class ZooKeeperTarget : FuzzTarget
{
    private const int RequestsMax = 32;

    private static readonly Ace[] s_acl = [new(31, "auth", ""), new(1, "ip", "10.0.0.0/8"), new(3, "digest", "a:b")];

    private static readonly Call[][] s_scripts =
    [
        [
            Call.Exists("/a", watch: true), Call.Create("/a", data: null), Call.Get("/a", watch: true),
            Call.Children("/a", watch: true), Call.Create("/a/", CreateMode.EphemeralSequential), Call.Set("/a", "b"),
            new(OpCode.GetEphemerals, "/a"), new(OpCode.GetAllChildrenNumber, "/"), new(OpCode.Sync, "/"),
            new(OpCode.CloseSession),
        ],
        [
            Call.Digest("user:secret"), Call.Create("/c", CreateMode.Container, acl: s_acl), Call.CreateTtl("/c/t", 9),
            new(OpCode.SetAcl, "/c/t", s_acl, 0), new(OpCode.GetAcl, "/c"), new(OpCode.WhoAmI), Call.Delete("/c/t"),
        ],
        [
            new(OpCode.AddWatch, "/", 1),
            Call.Multi(Call.Create("/m"), new(OpCode.Check, "/m", 0), Call.Set("/m", "n"), Call.Create("/m/o")),
            Call.Multi(Call.Get("/m"), Call.Children("/m")) with { Op = OpCode.MultiRead },
            new(OpCode.SetWatches2, [0L, .. Enumerable.Repeat<object>(new object[] { "/m", "/p" }, 5)]),
            new(OpCode.RemoveWatches, "/", 3), new(OpCode.Ping),
        ],
    ];

    public override string Name => "zookeeper";

    public override string[] Assemblies => ["Synod.ZooKeeper"];

    public override IEnumerable<string> Words =>
        ["/zookeeper/quota", "/zookeeper/config", "x509", "/..", "\u007f\u00ff\u00ff\u00ff", "\u00ff\u00ff\u00ff\u00ff"];

    public override IEnumerable<byte[]> Seeds() => s_scripts.Select(static script => Parts.Join(script.Select(BodyOf)));

    /// <summary>Fails unless the snapshot of the tree gives the same tree.</summary>
    public static void RequireSnapshot(TreeState state)
    {
        var (whole, builder) = (new ByteWriter(), state.BuildFromSnapshot(state.FormatVersion)!);
        state.OpenSnapshot().WriteSlice(whole, int.MaxValue);
        Require(
            builder.Take(whole.Memory) is null && builder.Finish()?.EffectSum == state.EffectSum,
            "the snapshot does not give the same tree");
    }

    protected override bool Run(byte[] input)
    {
        var service = new TreeService(new TreeOptions(new StandingClock()));
        var node = new LogNode(create: (options, environment) =>
            new StateMachineNode(options, TreeState.Create(seed: 1), service, environment));
        var isAccepted = Talk(node, service, Parts.Split(input, RequestsMax));
        Require(Talk(node, service, [BodyOf(Call.Exists("/zookeeper"))]), "the tree serves no more");
        RequireSnapshot(service.State);
        return isAccepted;
    }

    private static byte[] BodyOf(Call call) => call.ToFrame(xid: 1)[Frames.LengthBytes..];

    /// <summary>Returns whether no request was malformed or has closed the connection with a reason.</summary>
    private static bool Talk(LogNode node, TreeService service, List<byte[]> requests)
    {
        var port = new Port();
        var client = new ClientHandler(service, port, new ClientIdentities("10.0.0.1", null));
        client.Connect(new Handshake(0, 30_000, 0, new byte[Frames.PasswordBytes], HasReadOnlyFlag: true));
        node.RunUntil(() => client.Session is not null, "the handshake");
        requests.RemoveAll(static request => request.Length < Request.HeaderBytes); // The socket refuses these.
        var frames = new ByteWriter();
        requests.ForEach(request => frames.Buffer(request));
        client.Receive(frames.Memory);
        node.RunUntil(() => client.IsClosed || port.Answered == requests.Count, "the replies");
        return !port.HasRefused;
    }

    private sealed class StandingClock : ITreeClock
    {
        public Moment Now => default;
    }

    private sealed class Port : IClientPort
    {
        public int Answered { get; private set; }

        public bool HasRefused { get; private set; }

        public TreeAccess Access => TreeAccess.Write;

        public bool CheckRoom(bool isPing) => true;

        public void Send(ReadOnlySpan<byte> frames)
        {
            while (!frames.IsEmpty)
            {
                frames = frames[(Frames.LengthBytes + BinaryPrimitives.ReadInt32BigEndian(frames))..];
            }
        }

        public void Ended(in Request request, ErrorCode error)
        {
            Answered++;
            HasRefused |= error == ErrorCode.Marshalling;
        }

        public void Flush()
        {
        }

        public void Close(string? reason) => HasRefused |= reason is not null;
    }
}
