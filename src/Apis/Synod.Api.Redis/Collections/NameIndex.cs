using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Collections;

/// <summary>A hash table of numbers that stand for names. A number must keep its name while it is inside.</summary>
internal sealed class NameIndex : IEqualityComparer<int>, IAlternateEqualityComparer<ReadOnlySpan<byte>, int>
{
    private readonly Func<int, ReadOnlySpan<byte>> _nameOf;
    private readonly WorkBudget? _work;
    private readonly HashSet<int>.AlternateLookup<ReadOnlySpan<byte>> _byName;

    public NameIndex(Func<int, ReadOnlySpan<byte>> nameOf, int capacity, WorkBudget? work)
    {
        work?.Spend(capacity);
        (_nameOf, _work) = (nameOf, work);
        _byName = new HashSet<int>(capacity, this).GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public HashSet<int> Numbers => _byName.Set;

    public int? Find(ReadOnlySpan<byte> name) => _byName.TryGetValue(name, out var number) ? number : null;

    public bool Equals(int x, int y) => x == y || Equals(_nameOf(x), y);

    public bool Equals(ReadOnlySpan<byte> alternate, int other) => alternate.SequenceEqual(_nameOf(other));

    public int GetHashCode(int number) => GetHashCode(_nameOf(number));

    /// <summary>Each lookup, addition and removal hashes one name, so this method counts their work.</summary>
    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        _work?.SpendLookup(alternate.Length);
        return BytesComparer.HashOf(alternate);
    }

    public int Create(ReadOnlySpan<byte> alternate) => throw new NotSupportedException();
}
