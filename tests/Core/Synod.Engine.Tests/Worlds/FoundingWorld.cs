using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Explorer;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>A rule that the founders of a <see cref="FoundingWorld"/> break on purpose.</summary>
public enum FoundingBug
{
    None,
    ListIsToldBeforeItIsDurable,
    VotesWithItsOwnList,
    NewDiskKeepsTheIdentity,
    BeginningIsNotTold,
}

/// <summary>
/// Founders with the product's <see cref="IdentityExchange"/>, which crash at any time and lose their disks. An empty
/// disk tries to found again, as with <c>--initial-cluster-state new</c>.
/// </summary>
/// <remarks>
/// The network is worse than any real one. A packet arrives at any later time, often or never, also after its sender
/// has lost its disk, and a refusal closes no connection.
/// </remarks>
internal sealed class FoundingWorld(int founders, int lossesMax, FoundingBug bug = FoundingBug.None) : IWorld
{
    private static readonly StateBeginning OtherSnapshot = new(new Slot(1), 0);

    /// <summary>By place: the present disk, and the lost one whose packets are still on their way.</summary>
    private readonly (Disk Present, Disk? Lost)[] _disks = new (Disk, Disk?)[founders];
    private readonly IdentityExchange[] _processes = new IdentityExchange[founders];

    /// <summary>Whether the first disk of the last founder was restored from another snapshot.</summary>
    private bool _hasOddFounder;

    private enum Step
    {
        Meet,
        Hear,
        Store,
        Crash,
        LoseDisk,
    }

    private enum Stage
    {
        Empty,
        Listed,
        Active,
    }

    public static Property<FoundingWorld>[] Properties =>
    [
        Property.Always<FoundingWorld>("a founder votes only with a list that all its disks have stored", IsBacked),
        Property.Always<FoundingWorld>("a new disk never takes the vote of a lost one", KeepsVotes),
        Property.Always<FoundingWorld>("founders that vote began alike", BeganAlike),
        Property.Sometimes<FoundingWorld>("all vote", static world =>
            world._disks.All(static each => each.Present.Stage == Stage.Active)),
        Property.Sometimes<FoundingWorld>("a disk that came during the founding votes", static world =>
            world._disks.Any(static each => each is { Present.Stage: Stage.Active, Lost: not null })),
    ];

    public IReadOnlyList<string> Lanes => [.. Places.Select(static place => $"n{place + 1}")];

    public int InitialStateCount => 2;

    private IEnumerable<int> Places => Enumerable.Range(0, founders);

    private IEnumerable<Disk> AllDisks => _disks.SelectMany(static each => new[] { each.Present, each.Lost })
        .OfType<Disk>();

    public void Reset(int initial)
    {
        _hasOddFounder = initial == 1;
        foreach (var place in Places)
        {
            _disks[place] = (new Disk(place, IsNew: false), null);
            Start(place);
        }
    }

    public void Write(StateWriter writer)
    {
        writer.Write(_hasOddFounder);
        foreach (var place in Places)
        {
            var (present, lost) = _disks[place];
            writer.Write(lost is not null);
            lost?.Write(writer);
            present.Write(writer);
            _processes[place].Write(writer);
        }
    }

    public void Read(ref StateReader reader)
    {
        _hasOddFounder = reader.ReadBool();
        for (var place = 0; place < founders; place++)
        {
            Disk? lost = reader.ReadBool() ? Disk.Read(ref reader) : null;
            _disks[place] = (Disk.Read(ref reader), lost);
            Start(place);
            _processes[place].Read(ref reader);
        }
    }

    public void ListActions(ActionList actions)
    {
        var mayLose = _disks.Count(static each => each.Lost is not null) < lossesMax;
        foreach (var place in Places.Where(place => _disks[place].Present.Stage != Stage.Active))
        {
            foreach (var peer in Places.Where(peer => peer != place))
            {
                actions.Add(new((int)Step.Meet, place, (ulong)peer));
            }
            foreach (var sent in AllDisks.Where(disk => disk.Place != place).SelectMany(PacketsOf))
            {
                actions.Add(new((int)Step.Hear, place, sent.Code));
            }
            if (_processes[place].ToStore is not null)
            {
                actions.Add(new((int)Step.Store, place, 0));
            }
            actions.Add(new((int)Step.Crash, place, 0));
        }
        foreach (var place in Places.Where(place => mayLose && _disks[place].Lost is null))
        {
            actions.Add(new((int)Step.LoseDisk, place, 0));
        }
    }

    public bool Apply(WorldAction action)
    {
        var (place, process) = (action.Process, _processes[action.Process]);
        switch ((Step)action.Kind)
        {
            case Step.Meet:
                var peer = (int)action.Argument;
                process.Meet(peer, IdentityOf(_disks[peer].Present));
                break;
            case Step.Hear:
                var sent = Disk.OfCode(action.Argument);
                process.Hear(sent.Place, PacketOf(sent));
                break;
            case Step.Store:
                var (identities, isActive) = process.ToStore!.Value;
                var votes = isActive || bug == FoundingBug.VotesWithItsOwnList;
                Keep(_disks[place].Present with
                {
                    Stage = votes ? Stage.Active : Stage.Listed,
                    NewDisks = NewDisksIn(identities),
                });
                break;
            case Step.Crash:
                Start(place);
                break;
            case Step.LoseDisk:
                _disks[place] = (new Disk(place, IsNew: true), _disks[place].Present);
                Start(place);
                break;
        }
        return true;
    }

    public WorldEvent Describe(WorldAction action) => (Step)action.Kind switch
    {
        Step.Meet => new("sees the identity of its peer", action.Process, EventMark.Receives, (int)action.Argument),
        Step.Hear when Disk.OfCode(action.Argument) is var sent =>
            new($"hears {sent}", action.Process, EventMark.Receives, sent.Place),
        Step.Store => new(_processes[action.Process].Held.Count == 0 ? "stores its list" : "votes", action.Process),
        Step.Crash => new("restarts", action.Process, EventMark.Crashes),
        _ => new("loses its disk", action.Process, EventMark.Crashes),
    };

    private static bool IsBacked(FoundingWorld world) => world.AllDisks.Where(static disk => disk.Stage == Stage.Active)
        .All(voter => world.NamedBy(voter).All(disk => disk.Stage != Stage.Empty && disk.NewDisks == voter.NewDisks));

    /// <summary>After the loss of all disks, the new ones are another cluster.</summary>
    private static bool KeepsVotes(FoundingWorld world) =>
        world._disks.All(static each => each.Lost is not null)
        || !world._disks.Any(static each => each is { Present.Stage: Stage.Active, Lost.Stage: Stage.Active });

    private static bool BeganAlike(FoundingWorld world) =>
        world.AllDisks.Where(static disk => disk.Stage == Stage.Active)
            .All(voter => world.NamedBy(voter).All(disk => world.BeginningOf(disk) == world.BeginningOf(voter)));

    private MemberSet NewDisksIn(IReadOnlyList<DataIdentity> identities) => Places
        .Where(place => identities[place] != IdentityOf(new Disk(place, IsNew: false)))
        .Aggregate(MemberSet.Empty, static (set, place) => set.With(place));

    private IEnumerable<Disk> NamedBy(Disk voter) =>
        AllDisks.Where(disk => disk.IsNew == voter.NewDisks.Contains(disk.Place));

    private DataIdentity IdentityOf(Disk disk) =>
        new((UInt128)(disk.Place + 1 + (disk.IsNew && bug != FoundingBug.NewDiskKeepsTheIdentity ? founders : 0)));

    private StateBeginning BeginningOf(Disk disk) =>
        _hasOddFounder && disk.Place == founders - 1 && !disk.IsNew ? OtherSnapshot : default;

    private DataIdentity[] ListOf(Disk disk) => disk.Stage == Stage.Empty ? []
        : [.. Places.Select(place => IdentityOf(new Disk(place, disk.NewDisks.Contains(place))))];

    /// <summary>A founder tells each stage of its disk.</summary>
    private IEnumerable<Disk> PacketsOf(Disk disk)
    {
        for (var stage = Stage.Empty; stage <= disk.Stage; stage++)
        {
            yield return disk with { Stage = stage };
        }
        if (bug == FoundingBug.ListIsToldBeforeItIsDurable && disk == _disks[disk.Place].Present
            && _processes[disk.Place].ToStore is (var identities, false))
        {
            yield return disk with { Stage = Stage.Listed, NewDisks = NewDisksIn(identities) };
        }
    }

    private BootstrapPacket PacketOf(Disk sent) => new(
        0, sent.Stage == Stage.Active, ListOf(sent), sent.Stage == Stage.Active ? default : ToldBeginningOf(sent));

    private StateBeginning ToldBeginningOf(Disk disk) =>
        bug == FoundingBug.BeginningIsNotTold ? default : BeginningOf(disk);

    private void Keep(Disk disk)
    {
        _disks[disk.Place].Present = disk;
        _processes[disk.Place].Stored(ListOf(disk), disk.Stage == Stage.Active);
        if (disk.Stage == Stage.Active)
        {
            Start(disk.Place); // It stores nothing more, so its memory no longer matters.
        }
    }

    private void Start(int place)
    {
        var disk = _disks[place].Present;
        _processes[place] = new IdentityExchange(founders, place, IdentityOf(disk), ToldBeginningOf(disk));
        _processes[place].Stored(ListOf(disk), disk.Stage == Stage.Active);
    }

    /// <param name="Place">Its founder.</param>
    /// <param name="IsNew">Whether it has replaced the founder's first disk.</param>
    /// <param name="Stage">What it has stored.</param>
    /// <param name="NewDisks">The founders whose second disk its list names.</param>
    private readonly record struct Disk(int Place, bool IsNew, Stage Stage = Stage.Empty, MemberSet NewDisks = default)
    {
        public ulong Code => ((ulong)NewDisks.Bits << 8) | ((ulong)Place << 3) | ((ulong)Stage << 1) | (IsNew ? 1U : 0);

        public static Disk OfCode(ulong code) =>
            new((int)(code >> 3) & 31, (code & 1) != 0, (Stage)((code >> 1) & 3), new MemberSet((uint)(code >> 8)));

        public static Disk Read(ref StateReader reader) => OfCode(reader.ReadNumber());

        public void Write(StateWriter writer) => writer.WriteNumber(Code);
    }
}
