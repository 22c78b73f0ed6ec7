using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

/// <summary>
/// The reference implementation: one list of all versions, which every query searches from start to end. It is slow,
/// and short enough to be compared with the rules by reading.
/// </summary>
internal sealed class ReferenceStore
{
    private sealed record Version(string Key, string Value, long Create, long Mod, long Count, long Lease)
    {
        public string Line => TestStore.Line(Key, Value, Create, Mod, Count, Lease);
    }

    private readonly List<Version> _all = [];
    private readonly SortedDictionary<long, long> _leases = []; // The time to live of each lease.
    private uint _leaseLeader;
    private int _committed;
    private long _revision = 1;
    private long _compacted = -1;

    public long Revision => _revision;

    public string Leases() => string.Join('\n', _leases.Select(lease =>
        $"{lease.Key} {lease.Value} [{string.Join(' ', KeysOf(lease.Key))}]"));

    private IEnumerable<string> KeysOf(long lease) =>
        At(long.MaxValue, "\0", "\0").Where(v => v.Lease == lease).Select(v => v.Key);

    public long Compacted => _compacted;

    private long Now => _all.Count > _committed ? _revision + 1 : _revision;

    public string Answer(Operation operation)
    {
        var error = Refusal(operation, inTxn: false);
        if (error is not null)
        {
            return $"error {error} @{_revision}";
        }
        var branches = new Queue<bool>();
        Branches(operation, branches);
        var later = Refusals(operation, new Queue<bool>(branches), puts: true)
            ?? Refusals(operation, new Queue<bool>(branches), puts: false);
        if (later is not null)
        {
            return $"error {later} @{_revision}";
        }
        var answer = Execute(operation, branches);
        _revision = Now;
        _committed = _all.Count;
        return answer;
    }

    public string Read(Get get)
    {
        if (get.Revision > Now)
        {
            return $"error FutureRevision @{Now}";
        }
        if (get.Revision > 0 && get.Revision < _compacted)
        {
            return $"error Compacted @{Now}";
        }
        var all = At(get.Revision <= 0 ? long.MaxValue : get.Revision, get.Key, get.End);
        var left = all.Where(v =>
            (get.MinMod == 0 || v.Mod >= get.MinMod) && (get.MaxMod == 0 || v.Mod <= get.MaxMod)
            && (get.MinCreate == 0 || v.Create >= get.MinCreate) && (get.MaxCreate == 0 || v.Create <= get.MaxCreate));
        Comparison<Version> order = get.Target switch
        {
            SortTarget.Key => (a, b) => string.CompareOrdinal(a.Key, b.Key),
            SortTarget.Version => (a, b) => a.Count.CompareTo(b.Count),
            SortTarget.CreateRevision => (a, b) => a.Create.CompareTo(b.Create),
            SortTarget.ModRevision => (a, b) => a.Mod.CompareTo(b.Mod),
            _ => (a, b) => string.CompareOrdinal(a.Value, b.Value),
        };
        var comparer = Comparer<Version>.Create(order);
        left = get.Order == SortOrder.Descending
            ? left.OrderByDescending(v => v, comparer)
            : left.OrderBy(v => v, comparer);
        var found = left.ToList();
        var more = !get.CountOnly && get.Limit > 0 && found.Count > get.Limit;
        found = get.CountOnly ? [] : more ? found[..(int)get.Limit] : found;
        return $"range [{string.Concat(found.Select(v => (get.KeysOnly ? v with { Value = "" } : v).Line))}] "
            + $"count {all.Count} more {more} @{Now}";
    }

    public string Events(long from) => from < _compacted ? "compacted" : string.Join('\n', _all
        .Select((v, at) => (v, at))
        .Where(e => e.v.Mod >= from)
        .Select(e => (e.v.Count == 0 ? "DELETE " : "PUT ") + e.v.Line + PreviousOf(e.v, e.at)));

    private string PreviousOf(Version version, int at)
    {
        var before = _all.Take(at).LastOrDefault(v => v.Key == version.Key);
        return before is null || before.Count == 0 ? "" : $" was {before.Line}";
    }

    private List<Version> At(long revision, string key, string end)
    {
        var found = new List<Version>();
        foreach (var each in _all.Select(v => v.Key).Distinct().Order(StringComparer.Ordinal))
        {
            var inside = end.Length == 0
                ? each == key
                : string.CompareOrdinal(each, key) >= 0 && (end == "\0" || string.CompareOrdinal(each, end) < 0);
            var last = inside ? _all.LastOrDefault(v => v.Key == each && v.Mod <= revision) : null;
            if (last is { Count: > 0 })
            {
                found.Add(last);
            }
        }
        return found;
    }

    private Version? Current(string key) => At(long.MaxValue, key, "").SingleOrDefault();

    private string? Refusal(Operation operation, bool inTxn)
    {
        if (operation is Put put)
        {
            var key = (put.KeepValue || put.KeepLease) && Current(put.Key) is null ? "KeyNotFound" : null;
            var lease = put.Lease != 0 && !_leases.ContainsKey(put.Lease) ? "LeaseNotFound" : null;
            return inTxn ? key ?? lease : lease ?? key;
        }
        if (operation is Get get)
        {
            return get.Revision != 0 && get.Revision < _compacted ? "Compacted"
                : get.Revision > _revision ? "FutureRevision"
                : null;
        }
        if (operation is Grant grant)
        {
            return grant.Id == 0 ? "LeaseNotFound"
                : grant.Ttl > 9_000_000_000 ? "LeaseTtlTooLarge"
                : _leases.ContainsKey(grant.Id) ? "LeaseExists"
                : null;
        }
        if (operation is Revoke revoke)
        {
            return _leases.ContainsKey(revoke.Id) ? null : "LeaseNotFound";
        }
        if (operation is CompactAt compact)
        {
            return compact.Revision <= _compacted ? "Compacted"
                : compact.Revision > _revision ? "FutureRevision"
                : null;
        }
        return null;
    }

    private void Branches(Operation operation, Queue<bool> branches)
    {
        if (operation is Txn txn)
        {
            var holds = txn.If.All(Holds);
            branches.Enqueue(holds);
            foreach (var each in holds ? txn.Then : txn.Else)
            {
                Branches(each, branches);
            }
        }
    }

    private string? Refusals(Operation operation, Queue<bool> branches, bool puts)
    {
        if (operation is not Txn txn)
        {
            return null;
        }
        foreach (var each in branches.Dequeue() ? txn.Then : txn.Else)
        {
            var error = each is Txn ? Refusals(each, branches, puts)
                : each is Put == puts ? Refusal(each, inTxn: true)
                : null;
            if (error is not null)
            {
                return error;
            }
        }
        return null;
    }

    private bool Holds(Is comparison)
    {
        var found = At(long.MaxValue, comparison.Key, comparison.End);
        if (found.Count == 0)
        {
            return comparison.Target != ComparisonTarget.Value && Holds(comparison, new Version("", "", 0, 0, 0, 0));
        }
        return found.All(v => Holds(comparison, v));
    }

    private static bool Holds(Is comparison, Version version)
    {
        var order = comparison.Target switch
        {
            ComparisonTarget.Version => version.Count.CompareTo(comparison.Number),
            ComparisonTarget.CreateRevision => version.Create.CompareTo(comparison.Number),
            ComparisonTarget.ModRevision => version.Mod.CompareTo(comparison.Number),
            ComparisonTarget.Lease => version.Lease.CompareTo(comparison.Number),
            _ => string.CompareOrdinal(version.Value, comparison.Value),
        };
        return comparison.Result switch
        {
            ComparisonResult.Equal => order == 0,
            ComparisonResult.Greater => order > 0,
            ComparisonResult.Less => order < 0,
            _ => order != 0,
        };
    }

    private string Execute(Operation operation, Queue<bool> branches)
    {
        switch (operation)
        {
            case Put put:
                var before = Current(put.Key);
                _all.Add(new Version(
                    put.Key,
                    put.KeepValue ? before?.Value ?? "" : put.Value,
                    before?.Create ?? _revision + 1,
                    _revision + 1,
                    (before?.Count ?? 0) + 1,
                    put.KeepLease ? before?.Lease ?? 0 : put.Lease));
                return $"put {(put.Prev ? before?.Line ?? "-" : "-")} @{Now}";
            case Delete delete:
                var gone = At(long.MaxValue, delete.Key, delete.End);
                _all.AddRange(gone.Select(v => new Version(v.Key, "", 0, _revision + 1, 0, 0)));
                return $"deleted {gone.Count} [{string.Concat(delete.Prev ? gone.Select(v => v.Line) : [])}] @{Now}";
            case Get get:
                return Read(get);
            case Txn txn:
                var holds = branches.Dequeue();
                var answers = (holds ? txn.Then : txn.Else).Select(each => Execute(each, branches)).ToList();
                return $"txn {holds} ({string.Join("; ", answers)}) @{Now}";
            case CompactAt compact:
                _compacted = compact.Revision;
                return $"compacted @{_revision}";
            case Grant grant:
                var ttl = Math.Max(2, grant.Ttl);
                _leases[grant.Id] = ttl;
                return $"granted {grant.Id} {ttl} @{_revision}";
            case Revoke revoke:
                End(revoke.Id);
                return $"revoked @{Now}";
            case Lead lead:
                _leaseLeader = Math.Max(_leaseLeader, lead.Round);
                return $"expired 0 @{_revision}";
            case Checkpoint:
                return $"expired 0 @{_revision}";
            case Expire expire:
                var over = expire.Ids.Distinct()
                    .Where(id => expire.Leader == _leaseLeader && _leases.ContainsKey(id)).ToList();
                foreach (var id in over)
                {
                    End(id);
                    _revision = Now;
                    _committed = _all.Count;
                }
                return $"expired {over.Count} @{_revision}";
            default:
                throw new InvalidOperationException();
        }
    }

    private void End(long id)
    {
        foreach (var key in KeysOf(id).ToList())
        {
            Execute(new Delete(key), []);
        }
        _leases.Remove(id);
    }
}
