namespace Synod.Storage.Values;

/// <summary>
/// The values that were read last. Their arrays are never reused, so a span of a value stays valid after its eviction.
/// </summary>
internal sealed class ValueCache
{
    /// <summary>An event and its previous value stay at any size, because many watchers may want them.</summary>
    private const int ValuesMin = 2;

    private readonly Dictionary<ValuePlace, byte[]> _values = [];
    private readonly Queue<ValuePlace> _order = new();
    private long _bytes;

    public long BytesMax { get; set; }

    public byte[]? Find(in ValuePlace place) => _values.GetValueOrDefault(place);

    public void Add(in ValuePlace place, byte[] value)
    {
        _values.Add(place, value);
        _order.Enqueue(place);
        _bytes += place.Length;
        while (_bytes > BytesMax && _order.Count > ValuesMin)
        {
            var oldest = _order.Dequeue();
            _values.Remove(oldest);
            _bytes -= oldest.Length;
        }
    }
}
