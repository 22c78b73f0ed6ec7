using System.Formats.Tar;
using System.IO.Compression;

namespace Synod.Testing;

/// <summary>Data directories as one small file. Journals are mostly zeros, which Brotli reduces to almost nothing.</summary>
internal static class DirectoryArchive
{
    private const int BlockBytes = 1 << 16;

    public static void Pack(string directory, string archive)
    {
        using var writer = new TarWriter(new BrotliStream(File.Create(archive), CompressionLevel.Optimal));
        foreach (var path in Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories).Order())
        {
            var name = Path.GetRelativePath(directory, path);
            // The diagnostic log of RocksDB is no data, and names the machine.
            if (!Path.GetFileName(path).StartsWith("LOG", StringComparison.Ordinal))
            {
                using var content = File.Exists(path) ? File.OpenRead(path) : null;
                writer.WriteEntry(content is null
                    ? new PaxTarEntry(TarEntryType.Directory, name)
                    : new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = content });
            }
        }
    }

    /// <summary>Blocks of zeros become holes, so that little is written.</summary>
    public static void Unpack(string archive, string directory)
    {
        using var reader = new TarReader(new BrotliStream(File.OpenRead(archive), CompressionMode.Decompress));
        var block = new byte[BlockBytes];
        while (reader.GetNextEntry() is { } entry)
        {
            var path = Path.Combine(directory, entry.Name);
            if (entry.EntryType == TarEntryType.Directory)
            {
                Directory.CreateDirectory(path);
                continue;
            }
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
            RandomAccess.SetLength(file, entry.Length);
            for (var offset = 0L; offset < entry.Length; offset += BlockBytes)
            {
                var bytes = block.AsSpan(0, (int)Math.Min(BlockBytes, entry.Length - offset));
                entry.DataStream!.ReadExactly(bytes);
                if (bytes.ContainsAnyExcept((byte)0))
                {
                    RandomAccess.Write(file, bytes, offset);
                }
            }
        }
    }
}
