steps = 1000


def total(seed):
    """Takes a time that is proportional to steps."""
    for _ in range(steps):
        seed = (seed * 7 + 1) % 31
    return seed
