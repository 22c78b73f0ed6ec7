using System.Reflection;
using System.Runtime.InteropServices;

namespace Synod.Objects.RocksDb.Native;

/// <summary>
/// The functions of RocksDB's <c>c.h</c> that the map uses. The managed wrapper in RocksDB's package generates code at
/// run time, which a native executable cannot do.
/// </summary>
internal static unsafe partial class LibRocksDb
{
    private const string Library = "rocksdb";

    static LibRocksDb() => NativeLibrary.SetDllImportResolver(typeof(LibRocksDb).Assembly, Resolve);

    /// <summary>Alpine's own build of .NET has the name of the distribution in its identifier.</summary>
    private static bool UsesMusl => RuntimeInformation.RuntimeIdentifier.Split('-', '.') is
        ["linux", "musl", ..] or ["alpine", ..];

    /// <summary>Frees the text that a function has left in its last parameter, and returns a copy.</summary>
    public static string TakeText(nint error)
    {
        var text = Marshal.PtrToStringUTF8(error)!;
        Free(error);
        return text;
    }

    /// <summary>Throws if a function has left a text in its last parameter.</summary>
    public static void ThrowIfSet(nint error)
    {
        if (error != 0)
        {
            throw new RocksDbException(TakeText(error));
        }
    }

    // The database and its column families.

    [LibraryImport(Library, EntryPoint = "rocksdb_list_column_families", StringMarshalling = StringMarshalling.Utf8)]
    public static partial byte** ListFamilies(RocksDbHandle options, string path, out nuint count, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_list_column_families_destroy")]
    public static partial void DestroyFamilyList(byte** names, nuint count);

    [LibraryImport(Library, EntryPoint = "rocksdb_open_column_families", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(
        RocksDbHandle options, string path, int count, string[] names, ReadOnlySpan<nint> familyOptions,
        Span<nint> families, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_column_family", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint CreateFamily(RocksDbHandle database, RocksDbHandle options, string name, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_drop_column_family")]
    public static partial void DropFamily(RocksDbHandle database, RocksDbHandle family, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_handle_destroy")]
    public static partial void DestroyFamily(nint family);

    [LibraryImport(Library, EntryPoint = "rocksdb_flush_cf")]
    public static partial void Flush(
        RocksDbHandle database, RocksDbHandle options, RocksDbHandle family, ref nint error);

    // Writes.

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_create")]
    public static partial nint CreateBatch();

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_destroy")]
    public static partial void DestroyBatch(nint batch);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_put_cf")]
    public static partial void Put(
        RocksDbHandle batch, RocksDbHandle family, ReadOnlySpan<byte> key, nuint keyBytes, ReadOnlySpan<byte> value,
        nuint valueBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete_cf")]
    public static partial void Delete(
        RocksDbHandle batch, RocksDbHandle family, ReadOnlySpan<byte> key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete_range_cf")]
    public static partial void DeleteRange(
        RocksDbHandle batch, RocksDbHandle family, ReadOnlySpan<byte> key, nuint keyBytes, ReadOnlySpan<byte> end,
        nuint endBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_write")]
    public static partial void Write(
        RocksDbHandle database, RocksDbHandle options, RocksDbHandle batch, ref nint error);

    // Reads.

    [LibraryImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    public static partial nint CreateSnapshot(RocksDbHandle database);

    [LibraryImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    public static partial void ReleaseSnapshot(nint database, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_pinned_cf")]
    public static partial nint Get(
        RocksDbHandle database, RocksDbHandle options, RocksDbHandle family, ReadOnlySpan<byte> key, nuint keyBytes,
        ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_value")]
    public static partial byte* SliceBytes(nint slice, out nuint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static partial void DestroySlice(nint slice);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_iterator_cf")]
    public static partial nint CreateIterator(RocksDbHandle database, RocksDbHandle options, RocksDbHandle family);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    public static partial void DestroyIterator(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek")]
    public static partial void Seek(RocksDbHandle iterator, ReadOnlySpan<byte> key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek_for_prev")]
    public static partial void SeekForPrevious(RocksDbHandle iterator, ReadOnlySpan<byte> key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_next")]
    public static partial void Next(RocksDbHandle iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_valid")]
    public static partial byte IsValid(RocksDbHandle iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    public static partial void GetError(RocksDbHandle iterator, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_key")]
    public static partial byte* Key(RocksDbHandle iterator, out nuint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_value")]
    public static partial byte* Value(RocksDbHandle iterator, out nuint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    private static partial void Free(nint memory);

    /// <summary>
    /// The package has a second file for Linux with musl. Loading cannot tell which one fits: musl can load the file
    /// for glibc, which then ends the process.
    /// </summary>
    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? path)
    {
        try
        {
            return NativeLibrary.Load(UsesMusl ? $"{name}-musl" : name, assembly, path);
        }
        catch (DllNotFoundException e)
        {
            throw new DllNotFoundException(
                "RocksDB needs its library beside the program, and on Linux libgcc and either musl or glibc 2.34 "
                + $"(Debian 12, Ubuntu 22.04, RHEL 9) or later. {e.Message}");
        }
    }
}
