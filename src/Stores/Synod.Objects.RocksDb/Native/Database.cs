using System.Runtime.InteropServices;
using Synod.Objects.Storage;

namespace Synod.Objects.RocksDb.Native;

/// <summary>An open RocksDB. Calls that create or drop a column family must not overlap.</summary>
internal sealed unsafe class Database : IDisposable
{
    /// <summary>The column family that every database has.</summary>
    public const string DefaultFamily = "default";

    private readonly RocksDbHandle _handle;
    private readonly Dictionary<string, RocksDbHandle> _families = [];

    /// <summary>Opens a directory with all its column families.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="options">For the database and its default column family.</param>
    /// <param name="familyOptions">For the other column families.</param>
    public Database(string directory, RocksDbHandle options, RocksDbHandle familyOptions)
    {
        var names = FamiliesIn(directory, options);
        var chosen = Array.ConvertAll(
            names, name => (name == DefaultFamily ? options : familyOptions).DangerousGetHandle());
        var families = new nint[names.Length];
        nint error = 0;
        var database = LibRocksDb.Open(options, directory, names.Length, names, chosen, families, ref error);
        GC.KeepAlive(familyOptions);
        LibRocksDb.ThrowIfSet(error);
        _handle = new RocksDbHandle(database, LibRocksDb.Close);
        foreach (var (name, family) in names.Zip(families))
        {
            _families.Add(name, new RocksDbHandle(family, LibRocksDb.DestroyFamily, _handle));
        }
    }

    /// <summary>The column families by their names.</summary>
    public IReadOnlyDictionary<string, RocksDbHandle> Families => _families;

    public RocksDbHandle CreateFamily(string name, RocksDbHandle options)
    {
        nint error = 0;
        var family = LibRocksDb.CreateFamily(_handle, options, name, ref error);
        LibRocksDb.ThrowIfSet(error);
        return _families[name] = new RocksDbHandle(family, LibRocksDb.DestroyFamily, _handle);
    }

    public void DropFamily(string name)
    {
        nint error = 0;
        LibRocksDb.DropFamily(_handle, _families[name], ref error);
        // An earlier call can have failed after it had dropped the family.
        if (error != 0 && LibRocksDb.TakeText(error) is var text
            && !text.Contains("already dropped", StringComparison.Ordinal))
        {
            throw new RocksDbException(text);
        }
        _families[name].Dispose(); // RocksDB deletes the files only now.
        _families.Remove(name);
    }

    /// <summary>Frozen options always read the state of this moment; the others see later writes.</summary>
    public RocksDbHandle CreateReadOptions(bool isFrozen)
    {
        if (!isFrozen)
        {
            return new RocksDbHandle(LibRocksDb.CreateReadOptions(), LibRocksDb.DestroyReadOptions);
        }
        var database = _handle.DangerousGetHandle();
        using var snapshot = new RocksDbHandle(
            LibRocksDb.CreateSnapshot(_handle), pointer => LibRocksDb.ReleaseSnapshot(database, pointer), _handle);
        var options = new RocksDbHandle(LibRocksDb.CreateReadOptions(), LibRocksDb.DestroyReadOptions, snapshot);
        LibRocksDb.SetSnapshot(options, snapshot);
        return options;
    }

    /// <summary>The value of a key, or null.</summary>
    public byte[]? Get(RocksDbHandle family, RocksDbHandle options, ReadOnlySpan<byte> key)
    {
        nint error = 0;
        var slice = LibRocksDb.Get(_handle, options, family, key, (nuint)key.Length, ref error);
        LibRocksDb.ThrowIfSet(error);
        if (slice == 0)
        {
            return null;
        }
        using var pinned = new RocksDbHandle(slice, LibRocksDb.DestroySlice, family);
        return new ReadOnlySpan<byte>(LibRocksDb.SliceBytes(slice, out var length), checked((int)length)).ToArray();
    }

    public Iterator CreateIterator(RocksDbHandle family, RocksDbHandle options) => new(new RocksDbHandle(
        LibRocksDb.CreateIterator(_handle, options, family), LibRocksDb.DestroyIterator, options, family));

    /// <summary>Makes the changes in one atomic step.</summary>
    public void Write(RocksDbHandle family, RocksDbHandle options, MapChanges changes)
    {
        using var batch = new RocksDbHandle(LibRocksDb.CreateBatch(), LibRocksDb.DestroyBatch);
        foreach (var change in changes.All)
        {
            var keyBytes = (nuint)change.Key.Length;
            if (change.IsPrefix)
            {
                var end = EndOf(change.Key);
                LibRocksDb.DeleteRange(batch, family, change.Key, keyBytes, end, (nuint)end.Length);
            }
            else if (change.Value is { } value)
            {
                LibRocksDb.Put(batch, family, change.Key, keyBytes, value.Span, (nuint)value.Length);
            }
            else
            {
                LibRocksDb.Delete(batch, family, change.Key, keyBytes);
            }
        }
        nint error = 0;
        LibRocksDb.Write(_handle, options, batch, ref error);
        LibRocksDb.ThrowIfSet(error);
    }

    public void Flush(RocksDbHandle family, RocksDbHandle options)
    {
        nint error = 0;
        LibRocksDb.Flush(_handle, options, family, ref error);
        LibRocksDb.ThrowIfSet(error);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var family in _families.Values)
        {
            family.Dispose();
        }
        _handle.Dispose();
    }

    private static string[] FamiliesIn(string directory, RocksDbHandle options)
    {
        nint error = 0;
        var list = LibRocksDb.ListFamilies(options, directory, out var count, ref error);
        var names = new string[count];
        for (var i = 0; i < names.Length; i++)
        {
            names[i] = Marshal.PtrToStringUTF8((nint)list[i])!;
        }
        LibRocksDb.DestroyFamilyList(list, count);
        if (error == 0)
        {
            return names;
        }
        // A new directory has no list. Any other error comes again when the database is opened.
        LibRocksDb.TakeText(error);
        return [DefaultFamily];
    }

    /// <summary>The first key after all keys with a prefix.</summary>
    private static byte[] EndOf(byte[] prefix)
    {
        var end = prefix.ToArray();
        var last = end.Length - 1;
        while (end[last] == byte.MaxValue)
        {
            last--; // No prefix consists of such bytes only.
        }
        end[last]++;
        return end[..(last + 1)];
    }
}
