namespace Synod.Objects.RocksDb.Native;

/// <summary>A position among the entries of a column family. One thread uses it.</summary>
internal sealed unsafe class Iterator(RocksDbHandle handle) : IDisposable
{
    /// <summary>Moves to the first entry whose key is not below the given one.</summary>
    public void Seek(ReadOnlySpan<byte> key) => LibRocksDb.Seek(handle, key, (nuint)key.Length);

    /// <summary>Moves to the last entry whose key is not above the given one.</summary>
    public void SeekForPrevious(ReadOnlySpan<byte> key) => LibRocksDb.SeekForPrevious(handle, key, (nuint)key.Length);

    /// <summary>It throws after an error, which would otherwise look like the end of the entries.</summary>
    public bool HasEntry()
    {
        nint error = 0;
        LibRocksDb.GetError(handle, ref error);
        LibRocksDb.ThrowIfSet(error);
        return LibRocksDb.IsValid(handle) != 0;
    }

    /// <summary>Like <see cref="Key"/> and <see cref="Value"/>, it needs an entry.</summary>
    public void Next() => LibRocksDb.Next(handle);

    public byte[] Key() => Copy(LibRocksDb.Key(handle, out var length), length);

    public byte[] Value() => Copy(LibRocksDb.Value(handle, out var length), length);

    /// <inheritdoc/>
    public void Dispose() => handle.Dispose();

    private static byte[] Copy(byte* bytes, nuint length) =>
        new ReadOnlySpan<byte>(bytes, checked((int)length)).ToArray();
}
