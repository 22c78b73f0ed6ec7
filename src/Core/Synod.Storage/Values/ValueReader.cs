using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Storage.Values;

/// <summary>
/// Reads files of values with few descriptors. Its methods return the damage that they find, or null. Without a free
/// descriptor they throw a temporary <see cref="StateStorageException"/>, because the file is intact.
/// </summary>
internal sealed class ValueReader(IDisk disk)
{
    private const int OpenFilesMax = 16;

    /// <summary>The open files. The last one was read last.</summary>
    private readonly List<(uint Number, string Name)> _open = [];

    /// <summary>Reads a value, and verifies it.</summary>
    public string? Read(in ValuePlace place, Span<byte> into) =>
        Read(place.File, place.Offset, into)
        ?? (Crc32C.Of(into) == place.Checksum ? null
            : $"the value at byte {place.Offset} of {ValueFile.NameOf(place.File)} does not match its checksum");

    /// <summary>Fills a buffer from a file.</summary>
    /// <param name="file">The number of the file.</param>
    /// <param name="offset">The position of the first byte.</param>
    /// <param name="into">The buffer.</param>
    /// <param name="dropsCache">Whether this read and the next ones must come from the medium.</param>
    public string? Read(uint file, int offset, Span<byte> into, bool dropsCache = false)
    {
        var name = Use(file);
        try
        {
            if (dropsCache)
            {
                disk.DropCache(name);
            }

            return disk.Read(name, offset, into) == into.Length ? null : $"{name} is truncated";
        }
        catch (IOException e)
        {
            return DamageOf(name, e);
        }
    }

    /// <summary>Whether the disk has the bytes of a value; null if it reports an error, which can pass.</summary>
    public bool? Has(in ValuePlace place)
    {
        var bytes = new byte[place.Length];
        try
        {
            return disk.Read(Use(place.File), place.Offset, bytes) == bytes.Length
                && Crc32C.Of(bytes) == place.Checksum;
        }
        catch (IOException e)
        {
            return DiskErrors.IsMissing(e) ? false : null;
        }
    }

    /// <summary>Checks that a file exists and has its length.</summary>
    public string? Examine(ValueFile file)
    {
        var name = Use(file.Number);
        try
        {
            return disk.LengthOf(name) == file.Length ? null : $"{name} does not have its length of {file.Length}";
        }
        catch (IOException e)
        {
            return DamageOf(name, e);
        }
    }

    public void CloseAll()
    {
        _open.ForEach(file => disk.Close(file.Name));
        _open.Clear();
    }

    private static string DamageOf(string name, IOException e) =>
        DiskErrors.IsOutOfDescriptors(e)
            ? throw new StateStorageException($"{name} cannot be opened: {e.Message}", isTemporary: true)
            : $"{name} cannot be read: {e.Message}";

    private string Use(uint number)
    {
        var at = _open.Count - 1;
        while (at >= 0 && _open[at].Number != number)
        {
            at--;
        }

        var file = at >= 0 ? _open[at] : (Number: number, Name: ValueFile.NameOf(number));
        if (at >= 0)
        {
            _open.RemoveAt(at);
        }
        else if (_open.Count == OpenFilesMax)
        {
            disk.Close(_open[0].Name);
            _open.RemoveAt(0);
        }

        _open.Add(file);
        return file.Name;
    }
}
