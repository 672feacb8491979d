-- SQLite samples only indexed values, and no index holds a name. This file keeps the numbers of both databases equal.

SELECT 1;
