using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

/// <summary>Random operations from a seed, over a small set of very similar keys.</summary>
internal sealed class RandomOperations(int seed, int keyCount)
{
    private static readonly string[] Prefixes =
        ["", "a", "a\0", "/registry/pods/", "/registry/pods/\xff", "k\0\0\0\0\0\0\0\0"];

    private readonly Random _random = new(seed);

    public long RevisionNow { get; set; } = 1;

    public Operation Next()
    {
        var kind = _random.Next(100);
        return kind < 45 ? Put()
            : kind < 55 ? Delete()
            : kind < 63 ? Lease()
            : kind < 98 ? Txn(2)
            : new CompactAt(Revision());
    }

    public Get Get()
    {
        var plain = _random.Next(3) == 0;
        return new Get(Key(), End())
        {
            Limit = _random.Next(3) == 0 ? _random.Next(-1, 6) : 0,
            Revision = _random.Next(2) == 0 ? 0 : Revision(),
            Order = plain ? SortOrder.None : (SortOrder)_random.Next(3),
            Target = plain ? SortTarget.Key : (SortTarget)_random.Next(5),
            KeysOnly = _random.Next(4) == 0,
            CountOnly = _random.Next(5) == 0,
            MinMod = Filter(),
            MaxMod = Filter(),
            MinCreate = Filter(),
            MaxCreate = Filter(),
        };
    }

    public long Revision() => _random.Next(20) == 0
        ? _random.NextInt64(-2, RevisionNow + 3)
        : RevisionNow - _random.NextInt64(0, Math.Min(RevisionNow, 30));

    private Put Put()
    {
        var keepsValue = _random.Next(8) == 0;
        var keepsLease = _random.Next(8) == 0;
        return new Put(
            Key(),
            keepsValue ? "" : Value(),
            !keepsLease && _random.Next(3) == 0 ? LeaseId() : 0,
            _random.Next(3) == 0,
            keepsValue,
            keepsLease);
    }

    private Operation Lease() => _random.Next(6) switch
    {
        0 or 1 => new Grant(
            _random.Next(20) == 0 ? 0 : LeaseId(), _random.Next(20) == 0 ? 9_000_000_001 : _random.Next(-1, 40)),
        2 => new Revoke(LeaseId()),
        3 => new Expire(LeaseLeader(), Several(3, LeaseId)),
        4 => new Checkpoint(LeaseLeader(), (ulong)_random.Next(3), Several(3, LeaseId)),
        _ => new Lead(LeaseLeader()),
    };

    private uint LeaseLeader() => (uint)(1 + (RevisionNow / 50) + _random.Next(2));

    private long LeaseId() => _random.Next(6) switch
    {
        0 => long.MinValue,
        1 => 1L << 40,
        2 => -1,
        var small => small,
    };

    private Delete Delete() => new(Key(), _random.Next(2) == 0 ? "" : End(), _random.Next(2) == 0);

    private Txn Txn(int depth) => new(
        Several(2, Comparison), Several(4, () => Inner(depth)), Several(4, () => Inner(depth)));

    private Operation Inner(int depth)
    {
        var kind = _random.Next(10);
        return kind < 4 ? Put()
            : kind < 6 ? Delete()
            : kind < 8 || depth == 0 ? Get()
            : Txn(depth - 1);
    }

    private Is Comparison()
    {
        var target = (ComparisonTarget)_random.Next(5);
        var number = target is ComparisonTarget.Version or ComparisonTarget.Lease ? _random.Next(3) : Revision();
        return new Is(
            Key(), target, (ComparisonResult)_random.Next(4), number, Value(), _random.Next(3) == 0 ? End() : "");
    }

    private T[] Several<T>(int most, Func<T> one) =>
        Enumerable.Range(0, _random.Next(most + 1)).Select(_ => one()).ToArray();

    private string Key()
    {
        var number = _random.Next(keyCount);
        var prefix = Prefixes[number % Prefixes.Length];
        var rest = number / Prefixes.Length;
        var suffix = rest == 0 ? "" : new string((char)('a' + (rest % 3)), 1 + (rest % 5)) + rest;
        return prefix.Length + rest == 0 ? "\0" : prefix + suffix;
    }

    private string End() => _random.Next(4) switch
    {
        0 => "\0",
        1 => "",
        _ => Key(),
    };

    private string Value() => new((char)_random.Next(256), _random.Next(12) == 0 ? _random.Next(400) : _random.Next(4));

    private long Filter() => _random.Next(6) == 0 ? Revision() : 0;
}
