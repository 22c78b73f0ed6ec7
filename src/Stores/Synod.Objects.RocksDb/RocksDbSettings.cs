using Synod.Objects.RocksDb.Native;

namespace Synod.Objects.RocksDb;

/// <summary>Settings with which neither memory nor the time of a start grow with the database.</summary>
internal static class RocksDbSettings
{
    /// <summary>Values from this size on get files of their own. ZEO's blob chunks have 59,000 bytes.</summary>
    private const ulong LargeValueBytes = 32 * 1024;

    /// <summary>Commits wait while a buffer is flushed for a snapshot.</summary>
    private const long WriteBufferBytesMax = 32L << 20;

    /// <summary>Tables are written in such steps, so that the journal never waits for a whole table.</summary>
    private const ulong SyncBytes = 1 << 20;

    /// <summary>RocksDB can exceed its limit of open files by one file in each part of its table cache.</summary>
    private const int TableCacheParts = 64;

    /// <summary>RocksDB's lowest limit of open files.</summary>
    private const int OpenFilesMin = 20;

    private const byte On = 1;
    private const int TwoLevelIndex = 2;
    private const int FilterBitsPerKey = 10;
    private const int WriteBuffers = 4;
    private const int LogFilesMax = 4;
    private const int LogFileBytesMax = 8 << 20;

    public static RocksDbHandle ForDatabase(int openFiles)
    {
        var options = new RocksDbHandle(LibRocksDb.CreateOptions(), LibRocksDb.DestroyOptions);
        LibRocksDb.SetCreateIfMissing(options, On);
        LibRocksDb.SetMaxOpenFiles(options, Math.Max(openFiles - TableCacheParts, OpenFilesMin));
        LibRocksDb.SetBytesPerSync(options, SyncBytes);
        LibRocksDb.SetKeptLogFiles(options, LogFilesMax);
        LibRocksDb.SetMaxLogFileSize(options, LogFileBytesMax);
        return options;
    }

    public static RocksDbHandle ForEntries(long memoryBytes)
    {
        using var cache = new RocksDbHandle(LibRocksDb.CreateCache((nuint)memoryBytes), LibRocksDb.DestroyCache);
        using var tables = new RocksDbHandle(LibRocksDb.CreateTableOptions(), LibRocksDb.DestroyTableOptions);
        LibRocksDb.SetBlockCache(tables, cache);
        LibRocksDb.SetFilterPolicy(tables, LibRocksDb.CreateBloomFilter(FilterBitsPerKey)); // The options free it.
        // Indexes and filters are loaded in small parts, and count against the cache.
        LibRocksDb.SetCacheIndexesAndFilters(tables, On);
        LibRocksDb.SetIndexType(tables, TwoLevelIndex);
        LibRocksDb.SetPartitionFilters(tables, On);
        var options = new RocksDbHandle(LibRocksDb.CreateOptions(), LibRocksDb.DestroyOptions);
        LibRocksDb.SetTableOptions(options, tables); // It copies them, and shares their cache.
        LibRocksDb.SetWriteBufferSize(options, (nuint)Math.Min(memoryBytes / WriteBuffers, WriteBufferBytesMax));
        LibRocksDb.SetMaxWriteBuffers(options, WriteBuffers);
        // Otherwise every search that passes a large value would read its whole block.
        LibRocksDb.SetBlobFiles(options, On);
        LibRocksDb.SetMinBlobSize(options, LargeValueBytes);
        LibRocksDb.SetBlobCollection(options, On);
        return options;
    }

    /// <summary>A write is either synced to RocksDB's own log, or it is not in that log at all.</summary>
    public static RocksDbHandle ForWrites(bool isSynced)
    {
        var options = new RocksDbHandle(LibRocksDb.CreateWriteOptions(), LibRocksDb.DestroyWriteOptions);
        if (isSynced)
        {
            LibRocksDb.SetSync(options, On);
        }
        else
        {
            LibRocksDb.DisableLog(options, On);
        }
        return options;
    }

    public static RocksDbHandle ForFlush()
    {
        var options = new RocksDbHandle(LibRocksDb.CreateFlushOptions(), LibRocksDb.DestroyFlushOptions);
        LibRocksDb.SetWait(options, On);
        LibRocksDb.SetAllowWriteStall(options, On); // Otherwise a flush can wait for a whole compaction.
        return options;
    }
}
