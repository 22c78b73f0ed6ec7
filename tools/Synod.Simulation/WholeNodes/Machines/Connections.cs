using Synod.Contracts;
using Synod.Engine;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>
/// The transport of a node. The network connects machines, but a member can run on any machine, or on two at once. Its
/// newest connection then replaces the other one.
/// </summary>
internal sealed class Connections(NodeNetwork port, DirectoryRecord record, Action wake, Func<byte[], byte[]> answer)
    : IMemberLinks
{
    private readonly NodeMachine _machine = port.Host;
    private readonly SortedList<(NodeId Member, PeerLane Lane), int> _routes = [];
    private IReadOnlyList<InitialMember> _members = [];
    private SimulatedPeers? _peers;

    public PeerLinkOptions Limits { get; init; } = Line.Limits;

    private bool IsListening => _peers is { IsDead: false };

    private DirectoryRecord Record => record;

    private SimulatedNetwork Network => _machine.World.Network;

    /// <summary>The lower number dials the address in its list. The higher one accepts any of its members.</summary>
    public static bool Admit(Connections one, Connections other) => one.Dials(other) || other.Dials(one);

    public void Start()
    {
        _machine.World.MemberOf[record.Identity] = record.Node;
        port.Listening = this;
        _peers = Network.Attach(_machine.Index, record.Identity, wake);
    }

    public void End(bool tellsOthers)
    {
        if (IsListening)
        {
            Network.Detach(_peers!, tellsOthers);
            port.Listening = null;
        }
    }

    public ValueTask DisposeAsync()
    {
        End(tellsOthers: true);
        return ValueTask.CompletedTask;
    }

    public byte[] Answer(byte[] question) => answer(question);

    public PeerTraffic TrafficOf(NodeId peer) => default;

    public void SetMembers(IReadOnlyList<InitialMember> members)
    {
        _members = members;
        if (IsListening)
        {
            Network.Readmit(_machine.Index);
        }
    }

    public bool IsUp(NodeId peer, PeerLane lane) => _routes.ContainsKey((peer, lane));

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        port.Process.MayFailActor();
        return _routes.TryGetValue((to, lane), out var at) && _peers!.TrySend(AddressOf(at), lane, frame);
    }

    public void Refuse(NodeId peer, string reason)
    {
        if (_routes.TryGetValue((peer, PeerLane.Control), out var at))
        {
            _peers!.Refuse(AddressOf(at), reason);
        }
    }

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        e = default;
        while (_peers?.TryTakeEvent(out e, upTo) == true)
        {
            var at = (int)e.From.Number - 1;
            var member = e.Kind == PeerEventKind.LinkUp ? Connect(e, at) : MemberAt(at, e.Lane);
            if (member != NodeId.None)
            {
                if (e.Kind == PeerEventKind.LinkDown)
                {
                    _routes.Remove((member, e.Lane));
                }
                e = e with { From = member };
                return true;
            }
        }
        return false;
    }

    private static NodeId AddressOf(int machine) => new((uint)machine + 1);

    private bool Dials(Connections other) => record.ClusterId == other.Record.ClusterId
        && record.Node < other.Record.Node && other._members.Any(m => m.Id == record.Node)
        && _members.Any(m => m.Id == other.Record.Node && other.HasAddress(m.PeerUrls[0]));

    private bool HasAddress(string url) => url.Contains($"//{_machine.Url.Host}:", StringComparison.Ordinal);

    private NodeId Connect(in PeerEvent up, int at)
    {
        var member = _machine.World.MemberOf[up.Identity];
        if (_routes.TryGetValue((member, up.Lane), out var before) && before != at)
        {
            Network.Reset(_machine.Index, before);
        }
        _routes[(member, up.Lane)] = at;
        return member;
    }

    private NodeId MemberAt(int at, PeerLane lane)
    {
        for (var i = 0; i < _routes.Count; i++)
        {
            if (_routes.GetValueAtIndex(i) == at && _routes.GetKeyAtIndex(i) is var route && route.Lane == lane)
            {
                return route.Member;
            }
        }
        return NodeId.None;
    }
}
