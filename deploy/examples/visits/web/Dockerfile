FROM python:3.13-alpine
RUN pip install --no-cache-dir 'gunicorn~=23.0' 'psycopg[binary]~=3.2'
WORKDIR /app
COPY app.py .
USER nobody
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "--threads", "4", "app:app"]
