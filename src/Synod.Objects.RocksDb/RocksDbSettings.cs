using RocksDbSharp;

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

    private const int WriteBuffers = 4;
    private const int OpenFilesMax = 512;
    private const int LogFilesMax = 4;
    private const int LogFileBytesMax = 8 << 20;

    public static DbOptions ForDatabase() => new DbOptions()
        .SetCreateIfMissing()
        .SetMaxOpenFiles(OpenFilesMax)
        .SetBytesPerSync(SyncBytes)
        .SetKeepLogFileNum(LogFilesMax)
        .SetMaxLogFileSize(LogFileBytesMax);

    public static ColumnFamilyOptions ForEntries(long memoryBytes)
    {
        // Indexes and filters are loaded in small parts, and count against the cache.
        var tables = new BlockBasedTableOptions()
            .SetBlockCache(Cache.CreateLru((ulong)memoryBytes))
            .SetFilterPolicy(BloomFilterPolicy.Create(10, false))
            .SetCacheIndexAndFilterBlocks(true)
            .SetIndexType(BlockBasedTableIndexType.TwoLevelIndex);
        Native.Instance.rocksdb_block_based_options_set_partition_filters(tables.Handle, 1);
        var options = new ColumnFamilyOptions()
            .SetBlockBasedTableFactory(tables)
            .SetWriteBufferSize((ulong)Math.Min(memoryBytes / WriteBuffers, WriteBufferBytesMax))
            .SetMaxWriteBufferNumber(WriteBuffers);
        // Otherwise every search that passes a large value would read its whole block.
        Native.Instance.rocksdb_options_set_enable_blob_files(options.Handle, 1);
        Native.Instance.rocksdb_options_set_min_blob_size(options.Handle, LargeValueBytes);
        Native.Instance.rocksdb_options_set_enable_blob_gc(options.Handle, 1);
        return options;
    }

    public static FlushOptions ForFlush()
    {
        var options = new FlushOptions().SetWaitForFlush(true);
        // Otherwise a flush can wait for a whole compaction.
        Native.Instance.rocksdb_flushoptions_set_allow_write_stall(options.Handle, 1);
        return options;
    }
}
