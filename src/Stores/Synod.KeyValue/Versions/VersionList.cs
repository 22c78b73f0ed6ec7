namespace Synod.KeyValue.Versions;

/// <summary>A reusable list of version numbers.</summary>
internal sealed class VersionList
{
    // A longer array is released after use, because such lists are rare.
    private const int KeptMax = 64 * 1024;

    private uint[] _numbers = new uint[16];

    public int Count { get; private set; }

    public Span<uint> All => _numbers.AsSpan(0, Count);

    public void Add(uint number)
    {
        if (Count == _numbers.Length)
        {
            Array.Resize(ref _numbers, Count * 2);
        }
        _numbers[Count++] = number;
    }

    public void Clear()
    {
        Count = 0;
        if (_numbers.Length > KeptMax)
        {
            _numbers = new uint[16];
        }
    }
}
