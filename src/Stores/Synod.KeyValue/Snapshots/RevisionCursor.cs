using Synod.Contracts.Index;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Snapshots;

/// <summary>
/// Reads a store, as it was when the cursor was opened, in the order of revisions. The cursor first returns the keys as
/// they were just below the compacted revision, then every event from that revision on. Commands can be applied between
/// the calls.
/// </summary>
/// <remarks>
/// The store has no order of revisions below the compacted revision. <see cref="Gather"/> therefore sorts these
/// versions in short runs, and <see cref="MoveNext"/> merges the runs. This takes four bytes for each of these
/// versions.
/// </remarks>
internal sealed class RevisionCursor
{
    private const int VersionsPerRun = StoreCursor.VisitsPerSlice;

    private readonly KeySpace _space;
    private readonly long _firstEvent;
    private readonly long _endOfEvents;
    private readonly List<uint[]> _runs = [];
    private readonly List<int> _places = [];
    private readonly PriorityQueue<int, long> _next = new();
    private readonly List<uint> _run = [];
    private byte[] _from = [];
    private bool _isGathered;
    private bool _isOpen = true;
    private long _event;
    private uint _current;

    internal RevisionCursor(KeySpace space)
    {
        _space = space;
        CompactedRevision = space.Pin();
        Revision = space.Revision;
        _firstEvent = space.Events.Find(CompactedRevision);
        _endOfEvents = space.Events.End;
        _event = _firstEvent;
        _isGathered = CompactedRevision <= 0;
        var leases = new (long Id, long TtlSeconds)[space.Leases.Count];
        var all = space.Leases.All;
        for (var at = 0; at < all.Length; at++)
        {
            ref var lease = ref space.Leases[all[at]];
            leases[at] = (lease.Id, lease.TtlSeconds);
        }
        Leases = leases;
    }

    /// <summary>The revision of the store when the cursor was opened.</summary>
    public long Revision { get; }

    /// <summary>The compacted revision when the cursor was opened; -1 if there was none.</summary>
    public long CompactedRevision { get; }

    /// <summary>The leases in no particular order, with their time to live in seconds.</summary>
    public IReadOnlyList<(long Id, long TtlSeconds)> Leases { get; }

    /// <summary>The version at the cursor's position.</summary>
    public KeyValueView Current => new(_space, in _space.Versions[_current]);

    /// <summary>Whether <see cref="Current"/> is a deletion.</summary>
    public bool IsDelete => _space.Versions[_current].IsDeleted;

    /// <summary>The index of <see cref="Current"/> among the versions of its revision, from 0.</summary>
    public long PlaceInRevision { get; private set; }

    /// <inheritdoc cref="StoreCursor.KeepsCompacted"/>
    internal bool KeepsCompacted => CompactedRevision < _space.CompactedRevision;

    /// <summary>
    /// Finds the versions below the compacted revision. It must return false before the first <see cref="MoveNext"/>.
    /// </summary>
    /// <param name="visitsMax">How many versions this call looks at, approximately.</param>
    /// <returns>False when all versions are found.</returns>
    public bool Gather(int visitsMax)
    {
        Check.That(_isOpen);
        if (_isGathered)
        {
            return false;
        }
        var visits = 0;
        var position = _space.Index.Seek(_from);
        while (position.Leaf != 0)
        {
            ref var leaf = ref _space.Index.Leaf(position.Leaf);
            for (var slot = position.Slot; slot < leaf.Count; slot++)
            {
                if (visits >= visitsMax)
                {
                    // The index can change before the next call, so the cursor keeps the key and not the position.
                    _from = _space.Bytes[leaf.Keys[slot]].ToArray();
                    return true;
                }
                visits++;
                var number = _space.Before(leaf.Newest[slot], CompactedRevision, ref visits);
                if (number != 0 && !_space.Versions[number].IsDeleted)
                {
                    AddToRun(number);
                }
            }
            position = new KeyPosition(leaf.Next, 0, false);
        }
        EndRun();
        _isGathered = true;
        Rewind();
        return false;
    }

    /// <summary>Moves to the next version.</summary>
    /// <returns>False after the last one.</returns>
    public bool MoveNext()
    {
        Check.That(_isOpen && _isGathered);
        var before = _current == 0 ? 0 : _space.Versions[_current].ModRevision;
        if (_next.TryPeek(out var run, out _))
        {
            _current = _runs[run][_places[run]++];
            if (_places[run] < _runs[run].Length)
            {
                _next.DequeueEnqueue(run, RevisionAt(run));
            }
            else
            {
                _next.Dequeue();
            }
        }
        else if (_event < _endOfEvents)
        {
            _current = _space.Events[_event++];
        }
        else
        {
            return false;
        }
        PlaceInRevision = _space.Versions[_current].ModRevision == before ? PlaceInRevision + 1 : 0;
        return true;
    }

    /// <summary>Moves back before the first version. The order of the versions stays the same.</summary>
    public void Rewind()
    {
        _event = _firstEvent;
        _current = 0;
        _next.Clear();
        for (var run = 0; run < _runs.Count; run++)
        {
            _places[run] = 0;
            _next.Enqueue(run, RevisionAt(run));
        }
    }

    /// <summary>Closes the cursor. The store can then reclaim the versions that the cursor needed.</summary>
    public void Close()
    {
        if (_isOpen)
        {
            _isOpen = false;
            _space.Unpin(CompactedRevision);
        }
    }

    private long RevisionAt(int run) => _space.Versions[_runs[run][_places[run]]].ModRevision;

    private void AddToRun(uint number)
    {
        _run.Add(number);
        if (_run.Count == VersionsPerRun)
        {
            EndRun();
        }
    }

    private void EndRun()
    {
        if (_run.Count > 0)
        {
            _run.Sort((left, right) => _space.Versions[left].ModRevision.CompareTo(_space.Versions[right].ModRevision));
            _runs.Add([.. _run]);
            _places.Add(0);
            _run.Clear();
        }
    }
}
