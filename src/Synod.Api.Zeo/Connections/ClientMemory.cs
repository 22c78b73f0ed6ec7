namespace Synod.Api.Zeo.Connections;

/// <summary>The budgets that all connections of a node share.</summary>
/// <param name="memoryBytes">The memory of the process.</param>
internal sealed class ClientMemory(long memoryBytes)
{
    /// <summary>An answer up to this length can pass <see cref="UnsentHardLimit"/>.</summary>
    public const int ShortAnswerBytesMax = 64 * 1024;

    /// <summary>A message up to this length needs no reservation, so loads and votes never wait for one.</summary>
    private const int ShortMessageBytesMax = 64 * 1024;

    /// <summary>Messages up to this length have their own budget, so they do not wait behind huge records.</summary>
    private const int MediumMessageBytesMax = 2 * 1024 * 1024;

    private const int MessagesMemoryParts = 32;
    private const int CommandsMemoryParts = 32;
    private const int SoftLimitMemoryParts = 16;
    private const int HardLimitMemoryParts = 6;
    private const int TransactionsMemoryParts = 4;

    /// <summary>The limit lies above the soft limit. Otherwise the pipeline of one client could fill it.</summary>
    private const int ShortLimitMemoryParts = 12;

    private readonly MessageBudget _mediumMessages = new(memoryBytes / MessagesMemoryParts);
    private readonly MessageBudget _longMessages = new(memoryBytes / MessagesMemoryParts);

    /// <summary>While it is full, only clients that have read their answers get new ones.</summary>
    public ByteWindow UnsentSoftLimit { get; } = new(memoryBytes / SoftLimitMemoryParts);

    /// <summary>While it is full, reads of the database wait unless their answers are short.</summary>
    public ByteWindow UnsentHardLimit { get; } = new(memoryBytes / HardLimitMemoryParts);

    /// <summary>
    /// Counts only short messages, because one long answer can exceed the hard limit by any margin. While both limits
    /// are reached, all reads wait.
    /// </summary>
    public ByteWindow UnsentShortLimit { get; } = new(memoryBytes / ShortLimitMemoryParts);

    public TransactionBudget Transactions { get; } = new(memoryBytes / TransactionsMemoryParts);

    /// <summary>The command windows of all databases share these bytes.</summary>
    public long CommandsBytesMax => memoryBytes / CommandsMemoryParts;

    /// <summary>The budget for an incoming message; null if it needs none.</summary>
    public MessageBudget? BudgetFor(int length) =>
        length <= ShortMessageBytesMax ? null : length <= MediumMessageBytesMax ? _mediumMessages : _longMessages;
}
