using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Membership;

/// <summary>
/// Decides whether this node's data directory belongs to the cluster, and keeps the newest member list in it. A
/// directory belongs to the cluster if it took part in the bootstrap, or if a chosen list names its identity.
/// </summary>
internal sealed class OwnMembership
{
    private static readonly TimeSpan FormatRetryAfter = TimeSpan.FromSeconds(10);

    private readonly NodeContext _node;
    private readonly LogHost _host;
    private readonly DataDirectory _directory;
    private readonly bool _isEmpty;

    /// <summary>The last link of each peer before there is a list, for a bootstrap that begins later.</summary>
    private readonly SortedList<NodeId, PeerEvent> _links = [];
    private IReadOnlyList<InitialMember> _founders;
    private bool _hasNewFounders;
    private ClusterBootstrap? _bootstrap;
    private MemberList? _unsaved;
    private MemberList? _realCluster;
    private string? _fault;
    private Instant? _formatRetryAt;

    public OwnMembership(NodeContext node, LogHost host, DataDirectory directory)
    {
        (_node, _host, _directory) = (node, host, directory);
        _founders = FoundersOf(node.Options, Record);
        _isEmpty = node.State.AppliedUpTo == Slot.Zero;
        IsActive = Record.Active;
        BeginBootstrap();
        if (MemberListCodec.Read(Record.MemberList) is { } stored)
        {
            Adopt(stored);
            _unsaved = IsActive ? null : _unsaved;
        }
        TakeFirstList();
    }

    /// <summary>Whether the directory belongs to the cluster, durably. Before that the replica takes no step.</summary>
    public bool IsActive { get; private set; }

    /// <summary>The number of the configuration that admitted the directory.</summary>
    public uint Incarnation => Record.Incarnation;

    /// <summary>The <see cref="DirectoryRecord.Format"/> that is durable.</summary>
    public int DataFormat => Record.Format;

    /// <summary>Why the node must stop, or null.</summary>
    public string? Fault => _fault ?? _bootstrap?.Fault;

    /// <summary>Whether the next turn saves a list. A real disk blocks that turn until the list is durable.</summary>
    public bool HasUnsavedList =>
        ((_unsaved ?? _realCluster) is not null || NeedsLaterFormat) && _directory.Fault is null;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _bootstrap?.Next ?? Instant.Never;

    /// <summary>The answer to a peer's list.</summary>
    public MemberListPacket Answer => new(
        !IsActive && _isEmpty ? MemberListMessage.Application : MemberListMessage.Known, null, List?.Number ?? 0,
        Record.Identity, Record.Name);

    private DirectoryRecord Record => _directory.Record!;

    private MemberList? List => _node.Members.List;

    private bool NeedsLaterFormat => IsActive && _node.Members.WantedFormat > Record.Format && _formatRetryAt is null;

    /// <summary>The configuration of slot 0, as far as the directory and the settings tell.</summary>
    public static Configuration FirstOf(NodeOptions options, DirectoryRecord record)
    {
        NodeId[] founders = [.. FoundersOf(options, record).Select(static founder => founder.Id)];
        return MemberListCodec.Read(record.MemberList)?.First
            ?? new Configuration(1, founders, QuorumSystem.Majority(founders.Length));
    }

    public void LinkUp(in PeerEvent e)
    {
        if (List is null)
        {
            _links[e.From] = e;
        }
        _bootstrap?.Admit(e.From, e.Identity, e.Lane);
    }

    public void TakeBootstrapPacket(NodeId from, ReadOnlyMemory<byte> packet) => _bootstrap?.Take(from, packet);

    /// <summary>Adopts a chosen list if it is newer than the known one and belongs to this cluster.</summary>
    /// <param name="list">The list.</param>
    /// <param name="hasQuorum">Whether its cluster is known to have a quorum without this node.</param>
    public void Adopt(MemberList list, bool hasQuorum = false)
    {
        // A directory with a state of its own, such as a restored snapshot, must not continue another cluster's log.
        var isOwnCluster = list.ClusterId == _node.Options.ClusterId
            && (List is null ? IsActive || _isEmpty || OwnEntryIn(list) is not null : list.Origin == List.Origin);
        if (isOwnCluster && list.Number > (List?.Number ?? 0))
        {
            _bootstrap = IsActive ? _bootstrap : null; // The cluster exists, so this node must not found it.
            _node.Members.List = _unsaved = list;
            _node.Observer.MembersChanged(list);
        }
        else if (List is { } own)
        {
            var verdict = Founding.Meet(_node.Options.Self, own, list, hasQuorum);
            _realCluster ??= verdict == FoundingVerdict.Rejoin ? list : null;
            if (verdict == FoundingVerdict.Stop && _realCluster is null)
            {
                _fault ??= $"{FoundedAgain(list)}. Start it with an empty data directory, --initial-cluster-state "
                    + "existing, and all members in --initial-cluster";
            }
            // While that member runs here, the other cluster comes from a copy, for example in a drill.
            if (_node.Options.Group == 0 && Founding.SurvivorIn(own, list) is { } survivor
                && survivor.Id != _node.Options.Self && !_host.KeepsUp(survivor.Id))
            {
                _fault ??= $"the cluster was recovered from {survivor}, without this member. Delete its data "
                    + "directory, and add it to the recovered cluster";
            }
        }
    }

    public void Turn(Instant now)
    {
        FollowFounders();
        _bootstrap?.Turn(now);
        _node.Members.FoundingObstacle = _bootstrap?.Obstacle;
        TakeFirstList();
        if (List is not { } list || !_directory.Turn())
        {
            return;
        }
        if (_realCluster is { } real)
        {
            Leave(real);
            return;
        }
        if (_unsaved is not null && _directory.Fault is null)
        {
            _unsaved = null;
            _directory.BeginSave(RecordWith(list));
            if (!_directory.Turn())
            {
                return;
            }
        }
        RaiseFormat(now);
        if (!IsActive && Record.Active)
        {
            Activate(list);
        }
        // An active node does not need the saved list, because its log has it too. So a full disk does not stop it.
        _fault ??= Exclusion(list) ?? (IsActive ? null : _directory.Fault);
    }

    /// <summary>After a full disk, it is tried again. A failed save would end all saves until a restart.</summary>
    private void RaiseFormat(Instant now)
    {
        if (_directory.TakePostponement())
        {
            _formatRetryAt = now + FormatRetryAfter;
        }
        else if (now >= _formatRetryAt)
        {
            _formatRetryAt = null;
        }
        if (NeedsLaterFormat && _directory.Fault is null)
        {
            _directory.BeginSave(Record.WithFormat(_node.Members.WantedFormat), canWait: true);
            _directory.Turn();
        }
    }

    private static string FoundedAgain(MemberList real) =>
        $"this node has founded a new cluster, but it is a member of a running one: {real}";

    private static IReadOnlyList<InitialMember> FoundersOf(NodeOptions options, DirectoryRecord record) =>
        record.Members.Count == 0 ? options.Members :
        [
            .. record.Members.Select(founder => options.Members.FirstOrDefault(m => m.Id == founder.Node)
                ?? new InitialMember(founder.Node, founder.Node.ToString(), [])),
        ];

    /// <summary>
    /// The stored list then names another directory for this member, so the next start moves these files aside.
    /// </summary>
    private void Leave(MemberList real)
    {
        if (_directory.Fault is null)
        {
            _directory.BeginSave(Record with { MemberList = MemberListCodec.Write(real) });
            _directory.Turn();
        }
        _fault ??= $"{FoundedAgain(real)}. Start the node again: it moves its files aside, and the other members "
            + "refill it";
    }

    private void BeginBootstrap() => _bootstrap =
        Record.Incarnation != Configuration.FirstIncarnation || _founders.All(m => m.Id != _node.Options.Self) ? null
        : new ClusterBootstrap(
            _node.Options with { Members = _founders }, new DirectoryMembership(_directory, _founders), _node.Peers,
            _node.Observer, StateBeginning.Of(_node.State));

    /// <summary>
    /// The present voters of group 0 found a further group. Otherwise it would wait forever for a replaced member. The
    /// founders are fixed when their identities are stored, because a peer can then complete the bootstrap.
    /// </summary>
    private void FollowFounders()
    {
        if (List is null && _isEmpty && Record.Members.Count == 0 && !_directory.IsSaving && Fault is null
            && _node.Members.Followed is { List: { } first, Catalogue.Stores: var founded }
            && !first.Voters.Voters.SequenceEqual(_founders.Select(static founder => founder.Id))
            && founded.All(store => store.Number != _node.Options.Group))
        {
            _hasNewFounders = true;
            _founders = [.. first.Members.Where(static m => m.IsVoter).Select(static m => m.ToInitial())];
            BeginBootstrap();
            foreach (var link in _links.Values)
            {
                _bootstrap?.Admit(link.From, link.Identity, link.Lane);
            }
        }
    }

    private void TakeFirstList()
    {
        if (List is null && _bootstrap is { IsActive: true })
        {
            IsActive = true;
            _node.Members.List = MemberList.Of(
                _node.Options.ClusterId, _founders, [.. Record.Members.Select(static founder => founder.Identity)]);
            if (_hasNewFounders)
            {
                JoinLog(List!);
            }
        }
    }

    private MemberEntry? OwnEntryIn(MemberList list) =>
        list.Find(_node.Options.Self) is { } own && own.Identity == Record.Identity ? own : null;

    private DirectoryRecord RecordWith(MemberList list)
    {
        var incarnation = Record.Active ? Incarnation : OwnEntryIn(list)?.Incarnation ?? 0;
        return Record with
        {
            MemberList = MemberListCodec.Write(list),
            Incarnation = incarnation,
            Active = incarnation != 0,
        };
    }

    private void Activate(MemberList list)
    {
        if (_isEmpty)
        {
            JoinLog(list);
        }
        IsActive = true;
        _node.Observer.ClusterBootstrap("the cluster has admitted this data directory; the node catches up now");
    }

    private void JoinLog(MemberList list)
    {
        _host.Join(list.First, Incarnation);
        _node.State.Configuration = list.First; // The apply actor has got no decree yet.
    }

    /// <summary>Why the list excludes this directory permanently, or null.</summary>
    private string? Exclusion(MemberList list)
    {
        var self = _node.Options.Self;
        if (list.Find(self) is null)
        {
            // Only group 0 stops the node. Other groups drop a member earlier, and add one later.
            return _node.Options.Group != 0 || self > list.HighestId ? null
                : _node.Options.Autopilot is null ? MemberList.RemovedText : MemberList.RetiredText;
        }
        return IsActive && OwnEntryIn(list)?.Incarnation != Incarnation
            ? "the cluster has replaced this data directory by a newer one. Start the node again: it moves the old "
                + "files aside, and the other members refill it"
            : null;
    }
}
