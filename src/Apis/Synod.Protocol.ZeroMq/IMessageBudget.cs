namespace Synod.Protocol.ZeroMq;

/// <summary>The memory that the parsers of all connections share.</summary>
internal interface IMessageBudget
{
    /// <summary>The free bytes; negative above the limit.</summary>
    long FreeBytes { get; }

    /// <summary>Takes bytes even above the limit. A negative number returns them.</summary>
    long Take(long bytes);
}
